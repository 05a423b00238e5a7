namespace Broker.Protocol.Admin.Exchanges;

/// <param name="Effects">One for each policy to set, and then one for each to delete.</param>
public sealed record ChangePoliciesResponse(IReadOnlyList<PolicyEffect> Effects);
