using Broker.Server.Extensions;
using Broker.Server.Security;

namespace Broker.HttpApi.Pipeline;

/// <summary>Keeps idle clients, so that a caller's next request reuses its connections.</summary>
internal sealed class ClientPool : IAsyncDisposable
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();

    // Least recently used first.
    private readonly List<CallerClient> _idle = [];
    private readonly Timer _sweep;
    private bool _isClosed;

    public ClientPool() => _sweep = new Timer(state => _ = TrimAsync(int.MaxValue), null, SweepInterval, SweepInterval);

    public CallerClient Rent(ExtensionHost node, CallContext caller)
    {
        lock (_gate)
        {
            CallerClient client =
                _idle.FindLast(each => each.IsFor(node, caller) && !each.IsExpired) ?? new CallerClient(node, caller);
            _idle.Remove(client);
            return client;
        }
    }

    public void Return(CallerClient client, int maxIdle)
    {
        client.MarkUsed();
        lock (_gate)
            _idle.Add(client);
        _ = TrimAsync(maxIdle);
    }

    public async ValueTask DisposeAsync()
    {
        await _sweep.DisposeAsync();
        lock (_gate)
            _isClosed = true;
        await TrimAsync(0);
    }

    private Task TrimAsync(int maxIdle)
    {
        CallerClient[] closing;
        lock (_gate)
        {
            closing = [.. _idle.Where((each, index) => _isClosed || index < _idle.Count - maxIdle || each.IsExpired)];
            Array.ForEach(closing, each => _idle.Remove(each));
        }

        return Task.WhenAll(closing.Select(each => each.DisposeAsync().AsTask()));
    }
}
