using Broker.Metadata.Fields;

namespace Broker.Metadata.Exchanges.Policies;

/// <summary>The policy and the operator policy that a queue or exchange has. At least one is set.</summary>
internal sealed record AppliedPolicies(PolicyDeclaration? Policy, PolicyDeclaration? Operator)
{
    private const string ArgumentPrefix = "x-";

    public IEnumerable<PolicyDeclaration> All => new[] { Policy, Operator }.OfType<PolicyDeclaration>();

    /// <summary>Both definitions, merged.</summary>
    public FieldTable Definition => FieldTable.Of(All.SelectMany(each => each.Definition.Fields)
        .Select(each => each.Name).Distinct().Select(key => (key, SourceOf(key)!.Definition[key]))).Normalize();

    /// <summary>The merged value for an argument, whose name starts with <c>x-</c>.</summary>
    public FieldValue this[string argument] => Arguments[argument];

    // Queues read their settings for each message, so the merge is done once.
    private FieldTable Arguments { get; init; }

    public static AppliedPolicies? Of(PolicyDeclaration? policy, PolicyDeclaration? ofOperator)
    {
        if (policy is null && ofOperator is null)
            return null;
        AppliedPolicies applied = new(policy, ofOperator);
        return applied with
        {
            Arguments = FieldTable.Of(applied.Definition.Fields.Select(at => (ArgumentPrefix + at.Name, at.Value))),
        };
    }

    public static string KeyOf(string argument) => argument[ArgumentPrefix.Length..];

    /// <summary>Whether a value is the stricter of two limits. A negative one is no limit.</summary>
    public static bool IsLower(FieldValue value, FieldValue other) =>
        value.AsInteger >= 0 && (other.AsInteger < 0 || value.AsInteger < other.AsInteger);

    /// <summary>The operator's value applies, except over a lower limit. Null if neither has the key.</summary>
    public PolicyDeclaration? SourceOf(string key)
    {
        (FieldValue own, FieldValue enforced) =
            (Policy?.Definition[key] ?? default, Operator?.Definition[key] ?? default);
        return !enforced.IsMissing && !IsLower(own, enforced) ? Operator : own.IsMissing ? null : Policy;
    }
}
