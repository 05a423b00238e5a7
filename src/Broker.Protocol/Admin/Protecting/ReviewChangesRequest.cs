namespace Broker.Protocol.Admin.Protecting;

/// <summary>A dry run. Its changes are reviewed as if all of them were made.</summary>
internal sealed record ReviewChangesRequest(IReadOnlyList<ProposedChange> Changes);
