using Broker.Model;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Mesh;

public sealed class DuplicateProcessesTests
{
    [Fact]
    public void Restarts_are_not_reported_and_a_lasting_overlap_is_until_it_ends()
    {
        var time = new FakeTimeProvider();
        var duplicates = new DuplicateProcesses(TimeSpan.FromSeconds(5), time, NullLogger.Instance);

        Assert.Null(After(seconds: 3, running: 1, caller: 2));
        Assert.Null(After(seconds: 3, running: 2, caller: 3));
        Assert.Contains("broker 2 connects from clone:4711", After(seconds: 5, running: 3, caller: 4));
        Assert.Null(After(seconds: 5, running: 3, caller: 3));

        string? After(int seconds, int running, int caller)
        {
            for (int i = 0; i < seconds; i++)
            {
                time.Advance(TimeSpan.FromSeconds(1));
                duplicates.Observe(ProcessOf(running), ProcessOf(caller), "clone:4711");
            }

            return duplicates.Describe();
        }
    }

    private static PeerIdentity ProcessOf(int seed) =>
        new(ClusterId.Empty, new BrokerId(2), default, ProcessIncarnation.New(new Random(seed)));
}
