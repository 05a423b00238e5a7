namespace Broker.Protocol.Admin.Teams;

/// <summary>Requests the teams that the caller may describe.</summary>
public sealed record ListTeamsRequest;
