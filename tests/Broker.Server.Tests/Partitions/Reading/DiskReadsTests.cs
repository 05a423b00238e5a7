using Broker.Replication;
using Broker.Server.Partitions.Reading;
using Xunit;

namespace Broker.Server.Tests.Partitions.Reading;

public sealed class DiskReadsTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Work_with_one_key_runs_in_order_and_other_work_passes_it()
    {
        using var loops = new DiskReads(new ThreadScheduler(), 2);
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var resumed = new ManualResetEventSlim();
        CancellationToken token = Token;
        Task<bool> first = loops.RunInOrderAsync(0, () => started.TrySetResult() && resumed.Wait(Limit, token));
        await started.Task.WaitAsync(Limit, TimeProvider.System, token);
        Task<bool> second = loops.RunInOrderAsync(0, () => resumed.IsSet);

        Assert.False(await loops.RunInOrderAsync(1, () => resumed.IsSet).WaitAsync(Limit, TimeProvider.System, token));
        resumed.Set();
        Assert.True(await first && await second);
    }
}
