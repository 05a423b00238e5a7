using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Tests.Network;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class DerivedDefaultsTests
{
    [Theory]
    [InlineData(96, 512)]
    [InlineData(384, 1024)]
    [InlineData(3072, 4096)]
    public void Budgets_fit_the_heap_and_connections_leave_descriptors_free(long heapMiB, int descriptors)
    {
        var limits = new ResourceLimits(heapMiB << 20, descriptors);
        BrokerOptions options = DerivedDefaults.Apply(TestOptions.With("--max.connections=100000"), limits);

        long bytes = options.Requests.QueuedRequestBytes + options.Requests.QueuedResponseBytes
            + options.TailCacheBytes + options.Compaction.TableBytes + limits.BufferPoolBytes;
        int open = options.Connections.MaxConnections + limits.LogFiles + limits.HttpConnections
            + limits.PeerHandshakes;
        Assert.InRange(bytes, limits.HeapBytes / 4, limits.HeapBytes / 2);
        Assert.InRange(open, descriptors / 4, descriptors - 320);
    }

    [Fact]
    public void Configured_budgets_are_kept()
    {
        BrokerOptions options = DerivedDefaults.Apply(
            TestOptions.With("--log.cleaner.dedupe.buffer.size=134217728"), new ResourceLimits(384 << 20, 1024));

        Assert.Equal(128 << 20, options.Compaction.TableBytes);
        Assert.Equal("33554432", options.Derived!["queued.max.request.bytes"]);
    }

    [Fact]
    public void A_large_host_keeps_the_nominal_defaults_and_batches_fit_a_peer_frame()
    {
        var limits = new ResourceLimits(16L << 30, 65_536);
        Assert.Empty(DerivedDefaults.Apply(TestOptions.With(), limits).Derived!);
        Assert.InRange(limits.MaxBatchBytes, 60_000_000, PeerMeshOptions.Default.MaxFrameBytes - (64 << 10));
    }
}
