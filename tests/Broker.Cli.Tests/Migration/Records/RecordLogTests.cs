using Broker.Model;
using Broker.Workflows.Migration.Records;
using Xunit;

namespace Broker.Cli.Tests.Migration.Records;

public sealed class RecordLogTests
{
    [Fact]
    public async Task A_rewind_across_an_offset_gap_reads_only_the_records_near_it()
    {
        const long End = 1_000_000_000_000;
        MemoryLog records = MemoryLog.Parse(string.Join(' ', Enumerable.Repeat("a3", 1000)));
        ObservedLog log = new(records, End) { Gaps = OffsetGaps.None.With(new(1000, End)) };

        Assert.Equal((995, 0), await log.RewindAsync(End, 5));

        Assert.InRange(log.Starts.Min(), 900, 995);
    }

    private sealed record ObservedLog(MemoryLog Records, long End) : RecordLog(0, End, End)
    {
        public List<long> Starts { get; } = [];

        protected override IAsyncEnumerable<Fingerprint> Fetch(long from, long to)
        {
            Starts.Add(from);
            return Records.Read(from, to);
        }

        protected override Task<long> LookUpAsync(long timestamp) => Records.SeekAsync(timestamp);
    }
}
