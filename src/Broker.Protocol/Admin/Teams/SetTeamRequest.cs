namespace Broker.Protocol.Admin.Teams;

/// <summary>Creates a team, or replaces all of its limits.</summary>
/// <param name="ValidateOnly">Checks the request, and changes nothing.</param>
internal sealed record SetTeamRequest(TeamLimits Limits, bool ValidateOnly = false);
