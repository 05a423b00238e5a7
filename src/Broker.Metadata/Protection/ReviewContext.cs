using Broker.Model;

namespace Broker.Metadata;

/// <summary>What a review needs besides the metadata.</summary>
/// <param name="DefaultsOf">
/// Those of one broker at an image. <see cref="BrokerId.None"/> stands for a broker without dynamic configs of its own.
/// </param>
/// <param name="MayProtect">Whether the user who set a queue's dead-letter topic may protect that topic.</param>
internal sealed record ReviewContext(
    Func<ClusterImage, BrokerId, RuleDefaults> DefaultsOf, Func<ClusterImage, string, string, bool> MayProtect)
{
    /// <summary>For a cluster with the built-in defaults, and without ACLs.</summary>
    public static ReviewContext BuiltIn { get; } = new((_, _) => RuleDefaults.BuiltIn, (_, _, _) => true);
}
