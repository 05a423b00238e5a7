namespace Broker.Protocol.Admin.Teams;

/// <summary>The teams, in ordinal order of their prefixes.</summary>
internal sealed record ListTeamsResponse(IReadOnlyList<TeamStatus> Teams);
