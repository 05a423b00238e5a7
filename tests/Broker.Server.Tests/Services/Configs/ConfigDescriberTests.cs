using Broker.Metadata;
using Broker.Server.Services.Configs;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Services.Configs;

public sealed class ConfigDescriberTests
{
    // Allocated bytes stand for the work, because they do not depend on the machine.
    [Fact]
    public void The_defaults_are_resolved_once_for_all_resources_of_a_request()
    {
        using HandlerBench bench = new();
        bench.Cluster.AddTopic("a", 1, (QueueConfigs.IsQueue, "true"));
        bench.Cluster.AddTopic("b", 1, (QueueConfigs.IsQueue, "true"));
        Allocated(NewDescriber(), "a");

        ConfigDescriber describer = NewDescriber();
        long first = Allocated(describer, "a");

        Assert.InRange(Allocated(describer, "b"), 1, first / 10);

        ConfigDescriber NewDescriber() => new(bench.Services.LiveOptions.Own, bench.Cluster.Image);

        static long Allocated(ConfigDescriber describer, string queue)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.InRange(describer.OfTopic(queue).Concat(describer.OfGroup(queue)).Count(), 50, 500);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }
}
