using Broker.Simulation.Disks;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Storage.Tests.Journal;

public sealed class CheckpointFlusherTests
{
    private const int Files = 100;

    private readonly SimulatedFileSystem _disk = new(new Random(1)) { KeepsUnflushed = false };
    private readonly FakeTimeProvider _time = new();
    private readonly List<DiskOperation> _operations = [];

    [Fact]
    public void Many_segments_are_flushed_one_by_one()
    {
        Flush(bytesEach: 100 << 10, isUrgent: () => false);

        Assert.Equal(Enumerable.Repeat(DiskOperation.Flush, Files), _operations);
        AssertAllDurable();
    }

    [Theory]
    [InlineData(100, 16)]
    [InlineData(100 << 10, 2)]
    [InlineData(1 << 20, 1)]
    public void Once_it_is_urgent_the_rest_is_flushed_after_the_current_step(int bytesEach, int step)
    {
        Flush(bytesEach, isUrgent: () => _operations.Count > 0);

        Assert.Equal([.. Enumerable.Repeat(DiskOperation.Flush, step), DiskOperation.FlushFileSystem], _operations);
        AssertAllDurable();
    }

    [Fact]
    public void On_a_slow_disk_the_steps_end_after_two_seconds()
    {
        Flush(bytesEach: 1 << 20, isUrgent: () => false, TimeSpan.FromMilliseconds(500));

        Assert.Equal([.. Enumerable.Repeat(DiskOperation.Flush, 4), DiskOperation.FlushFileSystem], _operations);
        AssertAllDurable();
    }

    private void Flush(long bytesEach, Func<bool> isUrgent, TimeSpan flushTime = default)
    {
        _disk.CreateDirectory("/data");
        (IFile File, long Bytes)[] segments =
            [.. Enumerable.Range(0, Files).Select(i => (_disk.Open($"/data/{i}", FileMode.CreateNew), bytesEach))];
        _disk.FlushFileSystem("/data");
        Array.ForEach(segments, segment => segment.File.Write(new byte[10], 0));
        _disk.BeforeOperation = (operation, _) =>
        {
            _operations.Add(operation);
            _time.Advance(flushTime);
        };
        new CheckpointFlusher(_disk, "/data", _time).Flush(segments, isUrgent);
        _disk.BeforeOperation = null;
    }

    private void AssertAllDurable()
    {
        _disk.Restart();
        Assert.All(Enumerable.Range(0, Files), i => Assert.Equal(10, _disk.Open($"/data/{i}", FileMode.Open).Length));
    }
}
