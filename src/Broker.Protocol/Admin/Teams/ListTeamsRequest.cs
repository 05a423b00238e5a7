namespace Broker.Protocol.Admin.Teams;

/// <summary>Requests the teams that the caller may describe.</summary>
internal sealed record ListTeamsRequest;
