namespace Broker.Protocol.Admin.Teams;

/// <summary>Removes a team's limits. Its topics remain.</summary>
internal sealed record RemoveTeamRequest(string Prefix);
