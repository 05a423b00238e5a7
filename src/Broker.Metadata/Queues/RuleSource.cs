using Broker.Metadata.Exchanges.Policies;

namespace Broker.Metadata;

/// <summary>Where the effective value of a rule comes from.</summary>
/// <param name="Name">Of the policy or config.</param>
internal readonly record struct RuleSource(RuleSourceKind Kind, string? Name = null)
{
    public static RuleSource Of(PolicyDeclaration policy) =>
        new(policy.IsOperator ? RuleSourceKind.OperatorPolicy : RuleSourceKind.Policy, policy.Name);
}

internal enum RuleSourceKind
{
    /// <summary>A broker setting, or the default of the queue's type.</summary>
    Default,
    Argument,

    /// <summary>The further arguments that an operator declared the queue with.</summary>
    Declaration,
    Policy,
    OperatorPolicy,

    /// <summary>A topic or group config that was set, or deleted, for this queue.</summary>
    Config,
}
