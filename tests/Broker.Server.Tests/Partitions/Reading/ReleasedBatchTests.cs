using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Server.Configuration;
using Broker.Server.Partitions.Reading;
using Broker.Server.Recovery;
using Broker.Simulation.Disks;
using Broker.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Partitions.Reading;

/// <summary>Retention, lookups and reads over batches stored with unchecked headers, as older brokers did.</summary>
public sealed class ReleasedBatchTests : IDisposable
{
    private const long Day = 86_400_000;
    private static readonly Incarnation Life = new(new Guid(9, 8, 7, 6, 5, 4, 3, 2, 1, 0, 1));

    private readonly FakeTimeProvider _time = new();
    private readonly LogResources _resources;
    private PartitionLog _log;

    public ReleasedBatchTests()
    {
        var disk = new SimulatedFileSystem(new Random(1));
        disk.CreateDirectory("/votes");
        disk.CreateDirectory("/log");
        _resources = new LogResources
        {
            FileSystem = disk,
            OpenFiles = new OpenFiles(disk),
            TailCache = new TailCacheBudget(),
            Journal = VoteJournal.Create(disk, "/votes", Life),
            MaxTimestampOf = new BatchTimestamps(ResourceLimits.Unlimited).MaxOf,
            Time = _time,
            Logger = NullLogger.Instance,
        };
        _log = Open();
    }

    private long Now => _time.GetUtcNow().ToUnixTimeMilliseconds();

    public void Dispose()
    {
        _log.Dispose();
        _resources.Journal.Dispose();
        _resources.OpenFiles.Dispose();
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, true)]
    [InlineData(true, true, true)]
    [InlineData(true, true, false)]
    public void A_new_record_in_an_old_segment_gets_its_full_retention(bool mixed, bool restart, bool hasTimestamp)
    {
        Append(Now, isUnset: !mixed);
        _time.Advance(TimeSpan.FromDays(3));
        Append(hasTimestamp ? Now : -1, isUnset: true);
        if (restart)
            Reopen();

        Assert.Null(_log.RetentionCut(Now - Day, -1, _log.LastIndex));
        Assert.False(IsExpired());
        _time.Advance(TimeSpan.FromHours(25));
        Assert.True(IsExpired());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_offset_gap_does_not_keep_the_expired_part_of_its_segment(bool restart)
    {
        _log.AppendGap(new Term(1), new Offset(OffsetFloor.Step));
        _log.WriteAll();
        foreach (long timestamp in (long[])[Now - (2 * Day), Now - (2 * Day), Now, Now])
            Append(timestamp, valueBytes: 600_000);
        if (restart)
            Reopen();

        Assert.True(IsExpired());
        Assert.Equal(OffsetFloor.Step + 2, _log.RetentionCut(Now - Day, -1, _log.LastIndex)?.FirstOffset.Value);
    }

    [Fact]
    public void A_file_time_from_a_slow_system_clock_does_not_shorten_retention()
    {
        string directory = Directory.CreateTempSubdirectory().FullName;
        using var disk = new PosixFileSystem();
        using var files = new OpenFiles(disk);
        LogResources resources = _resources with { FileSystem = disk, OpenFiles = files };
        try
        {
            _time.SetUtcNow(TimeProvider.System.GetUtcNow().AddDays(30));
            OpenOnDisk();
            Append(-1);
            _time.Advance(TimeSpan.FromDays(3));
            Append(-1);
            OpenOnDisk();
            Assert.False(IsExpired());
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }

        void OpenOnDisk()
        {
            _log.Dispose();
            _log = PartitionLog.Open(resources, directory, ScriptedGroup.Id, Life, LogOptions.Default);
        }
    }

    [Fact]
    public void A_future_timestamp_expires_by_append_time()
    {
        Append(Now + (3650 * Day));
        Assert.False(IsExpired());
        _time.Advance(TimeSpan.FromHours(25));
        Assert.True(IsExpired());
    }

    [Fact]
    public void Backfilled_records_expire_by_their_timestamps_after_a_restart_too()
    {
        Append(Now - (2 * Day));
        Assert.True(IsExpired());
        Reopen();
        Assert.True(IsExpired());
    }

    [Theory]
    [InlineData(10)]
    [InlineData(4 << 20)]
    public void Lookups_find_batches_without_a_max_timestamp(int valueBytes)
    {
        for (int i = 0; i < 6; i++)
            Append(Now + i, isUnset: i % 2 == 1, valueBytes);
        Reopen();

        for (int i = 0; i < 6; i++)
            Assert.Equal(i, _log.FindByTimestamp(Now + i, Offset.Zero, _log.NextOffset)?.Offset.Value);
        Assert.Equal(5, _log.FindMaxTimestamp(_log.NextOffset)?.Offset.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_read_gets_no_first_batch_while_others_hold_the_budget(bool fromDisk)
    {
        Append(Now, valueBytes: 5000);
        if (fromDisk)
            Reopen();
        var budget = new MemoryBudget(1000);
        using LogSlices first = new() { Budget = budget }, second = new() { Budget = budget };

        Assert.Equal((1, 0), (Read(first), Read(second)));
        Assert.True(second.IsThrottled);
        first.Clear();
        Assert.Equal((0, 1), (budget.Used, Read(second)));
    }

    private int Read(LogSlices into)
    {
        Assert.Equal(ReadOutcome.Ok, _log.ReadBatches(Offset.Zero, _log.NextOffset, 1, atLeastOne: true, into));
        return into.Entries;
    }

    private bool IsExpired()
    {
        _log.VerifyTimestamps(Now - Day, CancellationToken.None);
        return _log.RetentionCut(Now - Day, -1, _log.LastIndex) is not null;
    }

    private PartitionLog Open() => PartitionLog.Open(_resources, "/log", ScriptedGroup.Id, Life, LogOptions.Default);

    private void Reopen()
    {
        _log.Dispose();
        _log = Open();
    }

    private void Append(long timestamp, bool isUnset = false, int valueBytes = 10)
    {
        byte[] value = new byte[valueBytes];
        new Random(1).NextBytes(value);
        using var builder = new RecordBatchBuilder(CompressionType.Lz4);
        builder.Append(timestamp, null, value);
        byte[] batch = builder.Build().ToArray();
        RecordBatchStamp.StampMaxTimestamp(batch, isUnset ? -1 : timestamp);
        SharedBuffer buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + batch.Length);
        batch.CopyTo(buffer.Span[EntryFrame.HeaderSize..]);
        _log.Append(EntryFrame.Seal(buffer, 0, batch.Length, new EntryHeader
        {
            Index = _log.LastIndex + 1,
            Term = new Term(1),
            Kind = EntryKind.Data,
            Offset = _log.NextOffset,
            OffsetSpan = 1,
            MaxTimestamp = RecordBatchHeader.Read(batch).MaxTimestamp,
            Mark = _log.Mark,
        }));
        buffer.Release();
        _log.Flushed(_log.WritePending());
    }
}
