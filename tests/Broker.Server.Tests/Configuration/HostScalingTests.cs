using Broker.Server.Configuration;
using Broker.Server.Tests.Network;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class HostScalingTests
{
    private const string On = "--host.scaling.enable=true";

    [Theory]
    [InlineData(32, "--host.scaling.enable=false", 1, 128, 64)]
    [InlineData(32, "--log.cleaner.threads=100", 4, 128, 64)]
    [InlineData(2, On, 1, 128, 64)]
    [InlineData(32, On, 8, 1024, 512)]
    [InlineData(32, $"{On} --log.cleaner.threads=2", 2, 256, 128)]
    [InlineData(32, $"{On} --log.cleaner.io.max.bytes.per.second=67108864", 8, 1024, 64)]
    [InlineData(32, $"{On} --log.cleaner.dedupe.buffer.size=134217728", 1, 128, 512)]
    [InlineData(32, $"{On} --log.cleaner.dedupe.buffer.size=2147483648", 8, 2048, 512)]
    public void Compaction_follows_the_host_and_a_configured_limit_covers_all_threads(
        int cores, string settings, int threads, long tableMiB, long rateMiB)
    {
        BrokerOptions options = Effective(cores, 65_536, settings);

        Assert.Equal(
            (threads, tableMiB << 20, rateMiB << 20),
            (options.Threads.Compaction, options.Compaction.TableBytes, options.Compaction.BytesPerSecond));
    }

    [Theory]
    [InlineData(16, 32_768, "--host.scaling.enable=false", 128, 256)]
    [InlineData(4, 32_768, On, 128, 256)]
    [InlineData(16, 32_768, On, 512, 1024)]
    [InlineData(128, 32_768, On, 896, 1792)]
    [InlineData(16, 4096, On, 256, 512)]
    [InlineData(16, 1024, On, 64, 128)]
    public void Caches_grow_with_the_cores_within_their_share_of_the_heap(
        int cores, long heapMiB, string settings, long tailMiB, long responseMiB)
    {
        BrokerOptions options = Effective(cores, heapMiB, settings);

        Assert.Equal(tailMiB << 20, options.TailCacheBytes);
        Assert.Equal(responseMiB << 20, options.Requests.QueuedResponseBytes);
    }

    private static BrokerOptions Effective(int cores, long heapMiB, string settings) => ThreadSettings.Apply(
        DerivedDefaults.Apply(TestOptions.With(settings.Split(' ')), new ResourceLimits(heapMiB << 20, 65_536)),
        ThreadSettings.DefaultsFor(cores, heapMiB << 20));
}
