namespace Broker.Protocol.Admin.Protecting;

/// <summary>One review for each change, in order.</summary>
public sealed record ReviewChangesResponse(IReadOnlyList<ChangeReview> Reviews);
