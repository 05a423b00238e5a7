namespace Broker.Protocol.Admin.Exchanges;

/// <param name="Effects">One for each policy to set, and then one for each to delete.</param>
internal sealed record ChangePoliciesResponse(IReadOnlyList<PolicyEffect> Effects);
