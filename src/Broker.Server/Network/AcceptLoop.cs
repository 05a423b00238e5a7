using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;

namespace Broker.Server.Network;

/// <summary>Accepts one listener's clients within the limits and quotas that all protocols share.</summary>
internal sealed class AcceptLoop(string name, IClientListener listener, ClientResources resources)
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);

    private SettingDefinition? _lastRefusal;

    /// <summary>While it returns true, new connections are closed at once.</summary>
    public Func<bool> IsRefusing { private get; init; } = () => false;

    /// <summary>Runs until the token is cancelled, which closes the listener.</summary>
    /// <param name="serve">
    /// Gets each client with the delay of its quota, and calls <see cref="ConnectionCounts.Leave"/> when it has left.
    /// </param>
    public async Task RunAsync(Func<IClientTransport, TimeSpan, Task> serve, CancellationToken token)
    {
        using CancellationTokenRegistration closing = token.Register(listener.Dispose);
        while (await AcceptAsync() is { } transport)
        {
            await Task.Delay(resources.Rates.Charge(name, resources.Limits), resources.Time, CancellationToken.None);
            TimeSpan? delay = resources.Dispatcher.ChargeConnection(transport.RemoteAddress);
            if (delay is not null && !IsRefusing() && IsWithinLimits(transport.RemoteAddress))
                _ = serve(transport, delay.Value);
            else
                transport.Dispose();
        }
    }

    private async Task<IClientTransport?> AcceptAsync()
    {
        while (true)
        {
            try
            {
                return await listener.AcceptAsync();
            }
            catch (ClientLostException failed)
            {
                // The process may be out of file descriptors, and an immediate retry would spin.
                NetworkLog.AcceptFailed(resources.Logger, name, failed.Message);
                await Task.Delay(PauseAfterFailure, resources.Time);
            }
        }
    }

    private bool IsWithinLimits(string address)
    {
        ConnectionCounts counts = resources.Counts;
        SettingDefinition? refusal = counts.Enter(address, resources.Limits, name);
        if (refusal is not null && refusal != _lastRefusal)
        {
            string where = refusal == Settings.Connections ? "in total"
                : refusal == ListenerLimits.Connections ? $"in total, too many of them on listener {name}"
                : "from that address";
            NetworkLog.Refused(resources.Logger, address, counts.Total, where, counts.NameOf(refusal));
        }

        _lastRefusal = refusal;
        return refusal is null;
    }
}
