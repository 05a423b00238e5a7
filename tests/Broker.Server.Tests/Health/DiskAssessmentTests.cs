using Broker.Server.Health;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Health;

/// <summary>Durations are in samples of 100 ms; the deadline is 100 samples.</summary>
public sealed class DiskAssessmentTests
{
    private readonly Disk _disk = new();
    private readonly Disk _peer = new();

    [Fact]
    public void A_hung_disk_is_detected_before_the_deadline_and_recovers()
    {
        Assert.Equal([DiskState.Healthy, DiskState.Hung], Run(70, own: int.MaxValue, peer: 0));
        Assert.Equal("/data/file", _disk.Assessment.Cause.Path);
        Assert.Equal([DiskState.Hung], Run(10_000, own: int.MaxValue, peer: 0));
        Assert.Equal([DiskState.Hung, DiskState.Healthy], Run(70, own: 0, peer: 0));
    }

    [Theory]
    [InlineData(4, 0)]
    [InlineData(20, 1)]
    [InlineData(40, 2)]
    public void A_disk_far_slower_than_its_peers_is_slow_until_it_recovers(int own, int peer)
    {
        Assert.Equal([DiskState.Healthy, DiskState.Slow], Run(90, own, peer));
        Assert.Equal([DiskState.Slow], Run(10_000, own, peer));
        Assert.Equal([DiskState.Slow, DiskState.Healthy], Run(70, own: 0, peer));
    }

    [Theory]
    [InlineData(5, 5)]
    [InlineData(20, 20)]
    [InlineData(20, 8)]
    [InlineData(60, 30)]
    public void Disks_that_slow_down_and_recover_at_about_the_same_time_stay_healthy(int own, int peer)
    {
        Assert.Equal([DiskState.Healthy], Run(20, own, peer: 0));
        Assert.Equal([DiskState.Healthy], Run(10_000, own, peer));
        Assert.Equal([DiskState.Healthy], Run(30, own, peer: 0));
        Assert.Equal([DiskState.Healthy], Run(200, own: 0, peer: 0));
    }

    [Fact]
    public void Occasional_long_operations_are_tolerated()
    {
        for (int i = 0; i < 10; i++)
        {
            Assert.Equal([DiskState.Healthy], Run(40, own: 40, peer: 0));
            Assert.Equal([DiskState.Healthy], Run(63, own: 0, peer: 0));
        }
    }

    [Fact]
    public void Each_relapse_doubles_the_time_to_recover()
    {
        foreach (int recovery in (int[])[50, 100, 200, 400])
        {
            Assert.Equal(DiskState.Slow, Run(100, own: 10, peer: 0)[^1]);
            Assert.Equal([DiskState.Slow], Run(recovery - 10, own: 0, peer: 0));
            Assert.Equal(DiskState.Healthy, Run(20, own: 0, peer: 0)[^1]);
        }
    }

    [Fact]
    public void The_monitored_file_system_forwards_members_that_have_a_default_body() => Assert.All(
        typeof(MonitoredFileSystem).GetInterfaceMap(typeof(IFileSystem)).TargetMethods,
        method => Assert.Equal(typeof(MonitoredFileSystem), method.DeclaringType));

    /// <summary>Both disks run operations of the given durations back to back. Returns the states in order.</summary>
    private List<DiskState> Run(int samples, int own, int peer)
    {
        List<DiskState> states = [_disk.Assessment.State];
        for (int i = 0; i < samples; i++)
        {
            _disk.Sample(own, _peer);
            _peer.Sample(peer, _disk);
            if (states[^1] != _disk.Assessment.State)
                states.Add(_disk.Assessment.State);
        }

        return states;
    }

    private sealed class Disk
    {
        private readonly DiskActivity _activity = new();
        private IDisposable? _operation;
        private int _age;

        public DiskAssessment Assessment { get; } = new(TimeSpan.FromSeconds(10));

        public void Sample(int duration, Disk other)
        {
            if (_operation is null || ++_age >= duration)
            {
                _operation?.Dispose();
                _operation = duration > 0 ? _activity.Begin(DiskOperationKind.Flush, "/data/file") : null;
                _age = 0;
            }

            Assessment.Add(_activity.Sample(), other.Assessment.Latency);
        }
    }
}
