using Broker.Server.Configuration;
using Broker.Server.Tests.Network;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class ThreadSettingsTests
{
    [Theory]
    [InlineData(1, 16_384, 1, 1, 1, 4, 1, 1, 1)]
    [InlineData(2, 16_384, 1, 1, 1, 4, 1, 1, 1)]
    [InlineData(4, 96, 2, 2, 2, 4, 1, 1, 1)]
    [InlineData(16, 65_536, 8, 8, 4, 8, 4, 4, 16)]
    [InlineData(64, 262_144, 32, 32, 16, 32, 16, 16, 64)]
    [InlineData(64, 8192, 32, 32, 16, 8, 4, 2, 32)]
    [InlineData(64, 384, 6, 6, 3, 4, 1, 1, 1)]
    [InlineData(512, 1_048_576, 32, 64, 16, 64, 16, 16, 64)]
    public void Defaults_follow_the_cores_as_far_as_the_heap_allows(
        int cores, long heapMiB, int network, int groups, int disks, int reads, int decompression, int compaction,
        int writers) =>
        Assert.Equal(
            new ThreadCounts(network, groups, disks, reads, decompression, compaction, writers),
            ThreadSettings.DefaultsFor(cores, heapMiB << 20));

    [Theory]
    [InlineData(2, "log.cleaner.threads=0", 1, 128, 64)]
    [InlineData(32, "log.cleaner.threads=0", 8, 1024, 512)]
    [InlineData(32, "log.cleaner.threads=2", 2, 256, 128)]
    [InlineData(2, "log.cleaner.threads=100", 4, 128, 64)]
    [InlineData(32, "log.cleaner.io.max.bytes.per.second=67108864", 8, 1024, 64)]
    [InlineData(32, "log.cleaner.dedupe.buffer.size=134217728", 1, 128, 64)]
    public void Compaction_follows_the_host_and_a_configured_limit_covers_all_threads(
        int cores, string setting, int threads, long tableMiB, long rateMiB)
    {
        BrokerOptions options =
            ThreadSettings.Apply(TestOptions.With("--" + setting), ThreadSettings.DefaultsFor(cores, 64L << 30));

        Assert.Equal(
            (threads, tableMiB << 20, rateMiB << 20),
            (options.Threads.Compaction, options.Compaction.TableBytes, options.Compaction.BytesPerSecond));
    }

    [Fact]
    public void Settings_replace_the_defaults_and_the_journal_grows_with_the_disk_loops_unless_it_is_set()
    {
        ThreadCounts host = ThreadSettings.DefaultsFor(processors: 8, heapBytes: 8L << 30);
        string[] counts =
        [
            "--num.network.threads=3", "--num.group.loops=5", "--num.disk.loops=8", "--num.disk.read.threads=7",
            "--num.decompression.threads=2",
        ];

        BrokerOptions options = ThreadSettings.Apply(TestOptions.With(counts), host);

        Assert.Equal(new ThreadCounts(3, 5, 8, 7, 2, 2, 8), options.Threads);
        Assert.Equal(256L << 20, options.JournalBytes);
        options = ThreadSettings.Apply(TestOptions.With([.. counts, "--log.journal.bytes=1048576"]), host);
        Assert.Equal(1 << 20, options.JournalBytes);
        Assert.Equal(host, ThreadSettings.Apply(TestOptions.With(), host).Threads);
    }
}
