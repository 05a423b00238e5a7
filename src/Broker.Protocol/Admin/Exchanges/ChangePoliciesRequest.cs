namespace Broker.Protocol.Admin.Exchanges;

/// <summary>Creates, replaces and deletes policies, in one atomic change.</summary>
/// <param name="ValidateOnly">Fails in the same way, and changes nothing.</param>
public sealed record ChangePoliciesRequest(
    IReadOnlyList<PolicyDefinition> Set, IReadOnlyList<PolicyName> Delete, bool ValidateOnly = false);
