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

    [Fact]
    public void Settings_replace_the_defaults_and_the_journal_grows_with_the_disk_loops_unless_it_is_set()
    {
        ThreadCounts host = ThreadSettings.DefaultsFor(processors: 32, heapBytes: 8L << 30);
        string[] counts = ["--num.network.threads=3", "--num.group.loops=5", "--num.decompression.threads=2"];

        BrokerOptions options = ThreadSettings.Apply(TestOptions.With(counts), host);

        Assert.Equal(new ThreadCounts(3, 5, 8, 8, 2, 1, 32), options.Threads);
        Assert.Equal(256L << 20, options.JournalBytes);
        options = ThreadSettings.Apply(TestOptions.With([.. counts, "--log.journal.bytes=1048576"]), host);
        Assert.Equal(1 << 20, options.JournalBytes);
        Assert.Equal(host with { Compaction = 1 }, ThreadSettings.Apply(TestOptions.With(), host).Threads);
    }
}
