namespace Broker.Protocol.Admin.Teams;

/// <summary>The teams, in ordinal order of their prefixes.</summary>
public sealed record ListTeamsResponse(IReadOnlyList<TeamStatus> Teams);
