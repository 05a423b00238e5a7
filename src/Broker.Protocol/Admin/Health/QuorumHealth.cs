using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>The problems of the metadata quorum.</summary>
/// <param name="Silent">Why it does not respond, or null.</param>
/// <param name="Lost">Why its voters have no majority, or null.</param>
/// <param name="VotesLost">Live voters that lost their log and have not rejoined.</param>
/// <param name="Diverged">Brokers whose image differs from the others' at the same index.</param>
internal sealed record QuorumHealth(
    string? Silent,
    string? Lost,
    IReadOnlyList<BrokerId> VotersDown,
    IReadOnlyList<BrokerId> VotesLost,
    IReadOnlyList<BrokerId> Diverged);
