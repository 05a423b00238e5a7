using System.Collections.Immutable;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Tests.Backups;

public sealed class BackupSweepTests
{
    private readonly MemoryBucket _bucket = new(TimeProvider.System);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_last_complete_point_stays_as_long_as_a_retained_point_carries_a_partition()
    {
        await WriteAsync(1, lastComplete: null);
        await WriteAsync(2, lastComplete: null);
        for (int number = 3; number <= 6; number++)
            await WriteAsync(number, lastComplete: 2);
        AssertHolds(2, 5, 6);

        await WriteAsync(7, lastComplete: null);
        AssertHolds(2, 6, 7);

        await WriteAsync(8, lastComplete: null);
        AssertHolds(7, 8);
    }

    private void AssertHolds(params long[] points) => Assert.Equal(
        points.Select(each => new BackupObject(each, Guid.Empty, 0, 0).Key).Concat(points.Select(BackupArchive.KeyOf)),
        _bucket.Keys);

    // Each point has one object of its own.
    private async Task WriteAsync(long number, long? lastComplete)
    {
        var archive = new BackupArchive(new MemoryStore(_bucket));
        var partition = new PartitionBackup
        {
            Id = default,
            First = new(1),
            Last = new(0),
            LastTerm = Term.Zero,
            EndOffset = Offset.Zero,
            SnapshotObject = await archive.WriteAsync(number, Guid.Empty, new byte[1], Token),
        };
        var partitions = ImmutableSortedDictionary<PartitionId, PartitionBackup>.Empty.Add(partition.Id, partition);
        var point = new BackupPoint(number, default, default, [], partitions) { LastComplete = lastComplete };
        await archive.WritePointAsync(point, Token);
        await BackupSweep.RunAsync(archive, point, retained: 2, Token);
    }
}
