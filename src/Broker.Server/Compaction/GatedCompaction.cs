using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Discarding;
using Broker.Storage;

namespace Broker.Server.Compaction;

/// <summary>
/// A pass can outlast the rules that began it, so this confirms them before each segment is replaced. It also reports
/// the records that each segment has lost.
/// </summary>
internal sealed class GatedCompaction(ICompactionPolicy inner, PartitionId id, PartitionRules rules, DiscardGate gate)
    : ICompactionPolicy
{
    private PartitionRules _confirmed = rules;
    private long _removed;

    public long NextExpiry => inner.NextExpiry;

    public bool TryMap(in LogEntry entry) => inner.TryMap(entry);

    public CompactionVerdict Clean(in LogEntry entry, bool isLast)
    {
        CompactionVerdict verdict = inner.Clean(entry, isLast);
        if (verdict.Payload is { } kept)
            _removed += RecordsOf(entry.Payload) - RecordsOf(kept);
        else if (!verdict.Keeps)
            _removed += RecordsOf(entry.Payload);
        return verdict;
    }

    public async ValueTask<bool> MayReplaceAsync()
    {
        await gate.WaitAsync(id, CancellationToken.None);
        if (gate.RulesOf(id) is not { } current || TermsOf(current.Settings) != TermsOf(_confirmed.Settings))
            return false;
        _confirmed = current;
        return true;
    }

    public void Replaced()
    {
        string rule = _confirmed.Explain(TopicConfigTable.CleanupPolicy, TopicConfigTable.DeleteRetentionMs);
        _confirmed.Report(DiscardReason.Compaction, _removed, rule);
        _removed = 0;
    }

    public void Dispose() => inner.Dispose();

    private static (bool, long, long) TermsOf(TopicSettings settings) =>
        (settings.Compacts, settings.MinCompactionLagMs, settings.DeleteRetentionMs);

    private static int RecordsOf(ReadOnlyMemory<byte> batch) =>
        RecordBatchHeader.Read(batch.Span) is { Attributes.IsControl: false } header ? header.RecordCount : 0;
}
