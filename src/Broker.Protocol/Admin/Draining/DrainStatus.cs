namespace Broker.Protocol.Admin.Draining;

/// <param name="IsStarted">Whether the metadata leader empties the broker. The draining mark alone is not that.</param>
/// <param name="IsVoter">Whether the broker is a metadata voter.</param>
/// <param name="ReplicasLeft">Of all topics.</param>
/// <param name="Planned">The moves that have not started.</param>
/// <param name="HiddenPlanned">More such moves, of topics that the caller may not describe.</param>
/// <param name="NoDestination">Why no broker can take some replica, or null.</param>
/// <param name="NoMajority">Why some planned move cannot start, or null.</param>
internal sealed record DrainStatus(
    bool IsStarted,
    bool IsAlive,
    bool IsVoter,
    int ReplicasLeft,
    IReadOnlyList<DrainMove> Planned,
    int HiddenPlanned,
    string? NoDestination,
    string? NoMajority);
