using Broker.Chaos.Clients;
using Broker.Chaos.Clients.Killing;
using Xunit;

namespace Broker.Chaos.Tests.Clients.Killing;

public sealed class LifeTests
{
    [Fact]
    public Task A_call_that_the_kill_fails_is_in_doubt() => Task.Run(
        async () =>
        {
            for (int i = 0; i < 100; i++)
            {
                var client = new FailingClient();
                var life = new Life(client, endsInCalls: true, _ => { });
                Task<int> call = life.CallAsync(() => client.Call.Task);

                await life.KillAsync();

                await Assert.ThrowsAsync<InDoubtException>(() => call);
            }
        },
        TestContext.Current.CancellationToken);

    private sealed class FailingClient : IMortal
    {
        public TaskCompletionSource<int> Call { get; } = new();

        public ValueTask DisposeAsync()
        {
            Call.SetException(new ObjectDisposedException("the connections"));
            return ValueTask.CompletedTask;
        }
    }
}
