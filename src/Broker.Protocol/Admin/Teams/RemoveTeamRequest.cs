namespace Broker.Protocol.Admin.Teams;

/// <summary>Removes a team's limits. Its topics remain.</summary>
public sealed record RemoveTeamRequest(string Prefix);
