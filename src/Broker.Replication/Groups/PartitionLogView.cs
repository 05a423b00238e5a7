using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Adapts a partition's log for the Raft core, which sees only indexes and terms. For the core, the log starts at the
/// first entry that can be sent to a follower, which is after the compacted part.
/// </summary>
internal sealed class PartitionLogView(PartitionLog log) : ILogView
{
    public LogIndex FirstIndex => log.SendableIndex;

    public LogIndex LastIndex => log.LastIndex;

    public Term LastTerm => log.LastTerm;

    public Term? TermOf(LogIndex index) => log.TermOf(index);

    public LogIndex LastIndexWithin(LogIndex from, LogIndex last, long maxBytes, out long bytes) =>
        log.LastIndexWithin(from, last, maxBytes, out bytes);

    public LogIndex LastIndexAtOrBelowTerm(Term term, LogIndex at) => log.LastIndexAtOrBelowTerm(term, at);
}
