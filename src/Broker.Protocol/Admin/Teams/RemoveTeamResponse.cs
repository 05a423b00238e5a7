namespace Broker.Protocol.Admin.Teams;

/// <summary>The prefix has no limits now.</summary>
/// <param name="Existed">False if it had none, or if an earlier attempt of this request removed them.</param>
internal sealed record RemoveTeamResponse(bool Existed);
