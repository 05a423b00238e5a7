using Broker.Replication;
using Broker.SchemaRegistry.Replication;
using Broker.SchemaRegistry.Tests.Support;
using Xunit;

namespace Broker.SchemaRegistry.Tests.Replication;

public sealed class FailedAllocationTests : IDisposable
{
    private readonly Worker _worker = new(new ThreadScheduler());
    private int _attempts;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _worker.Dispose();

    [Fact]
    public async Task Work_is_repeated_after_a_full_collection()
    {
        int collections = GC.CollectionCount(GC.MaxGeneration);

        Assert.Equal(2, await _worker.RunAsync(() => Attempt(failures: 1), Token));
        Assert.True(GC.CollectionCount(GC.MaxGeneration) > collections);
    }

    [Fact]
    public async Task A_change_is_planned_again()
    {
        using RegistryBench bench = new();
        RegistryWriter writer = new(bench.Log, bench.View, _worker, () => long.MaxValue, TimeProvider.System, Token);

        Assert.Equal(2, await writer.SubmitAsync(
            RegistryBench.Caller, "Test", (_, _) => Attempt(failures: 1), TimeSpan.FromMinutes(2)));
    }

    [Fact]
    public Task A_second_failure_reaches_the_caller() =>
        Assert.ThrowsAsync<InsufficientMemoryException>(() => _worker.RunAsync(() => Attempt(failures: 2), Token));

    private int Attempt(int failures) => ++_attempts > failures ? _attempts : throw new InsufficientMemoryException();
}
