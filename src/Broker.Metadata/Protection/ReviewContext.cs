using Broker.Metadata.Exchanges.Policies;

namespace Broker.Metadata;

/// <summary>What a review needs besides the metadata.</summary>
/// <param name="DefaultsOf">The cluster's defaults at an image.</param>
/// <param name="MayProtect">Whether the user who set a queue's dead-letter topic may protect that topic.</param>
internal sealed record ReviewContext(
    Func<ClusterImage, RuleDefaults> DefaultsOf, Func<ClusterImage, string, string, bool> MayProtect)
{
    /// <summary>For a cluster with the built-in defaults, and without ACLs.</summary>
    public static ReviewContext BuiltIn { get; } = new(_ => RuleDefaults.BuiltIn, (_, _, _) => true);

    /// <summary>For a command to delete a queue, which an expiry in progress does not excuse.</summary>
    public static ReviewContext OfCommand { get; } = BuiltIn with { AllowsExpiry = false };

    public bool AllowsExpiry { get; init; } = true;

    /// <summary>False for a queue or exchange that an ACL denies the policy's author.</summary>
    public PolicyFilter MayApply { get; init; } = (_, _) => true;
}
