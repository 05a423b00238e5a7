namespace Broker.Protocol.Admin.Protecting;

/// <summary>One review for each change, in order.</summary>
internal sealed record ReviewChangesResponse(IReadOnlyList<ChangeReview> Reviews);
