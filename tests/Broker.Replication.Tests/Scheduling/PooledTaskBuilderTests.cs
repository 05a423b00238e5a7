using System.Runtime.CompilerServices;
using Xunit;

namespace Broker.Replication.Tests.Scheduling;

public sealed class PooledTaskBuilderTests
{
    private readonly AsyncLocal<int> _local = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Concurrent_calls_keep_their_results_errors_and_contexts(bool usesRunQueue)
    {
        await Task.WhenAll(Enumerable.Range(0, 16).Select(caller => Task.Run(
            () => usesRunQueue ? RunQueueContext.Start(() => CallAsync(caller)) : CallAsync(caller))));

        async Task CallAsync(int caller)
        {
            _local.Value = caller * 1000;
            for (int i = 0; i < 300; i++)
            {
                if (i % 50 == 0)
                    await Assert.ThrowsAsync<InvalidDataException>(async () => await AddAsync(-1, waits: i % 3));
                Assert.Equal((caller * 1000) + i, await AddAsync(i, waits: i % 3));
                Assert.Equal(usesRunQueue, SynchronizationContext.Current is RunQueueContext);
            }
        }
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<int> AddAsync(int value, int waits)
    {
        if (waits > 0)
            await Task.Yield();
        if (waits > 1)
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        // The caller must not see this change.
        return value >= 0 ? _local.Value += value : throw new InvalidDataException();
    }
}
