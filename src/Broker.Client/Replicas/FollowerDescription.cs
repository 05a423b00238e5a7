using Broker.Model;

namespace Broker.Client.Replicas;

/// <summary>A follower or learner, as the partition's leader sees it.</summary>
/// <param name="State">
/// <c>probe</c>: the leader is searching for the point where their logs match. <c>replicate</c>: the leader streams new
/// entries. <c>stranded</c>: the leader has deleted entries that the follower needs, so it must install a snapshot.
/// </param>
/// <param name="Match">
/// Its Raft match index: the last entry that it has flushed and that counts towards commits.
/// </param>
/// <param name="EndOffset">The offset after that entry, or -1 if it is unknown.</param>
/// <param name="Heard">The time since its last response, or null if it has not responded in this term.</param>
/// <param name="Abstains">Whether it abstains; see <see cref="ReplicaDescription.Abstains"/>.</param>
internal sealed record FollowerDescription(
    BrokerId Broker, string State, LogIndex Match, long EndOffset, TimeSpan? Heard, bool IsInSync, bool Abstains);
