using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>The position and term that an entry gets if it is appended now.</summary>
/// <param name="Mark">The leader's flush position, which the entry's frame records.</param>
/// <param name="InSyncReplicas">The current ISR size, including the leader.</param>
internal readonly record struct AppendPoint(
    LogIndex Index, Term Term, Offset NextOffset, WriterMark Mark, int InSyncReplicas);
