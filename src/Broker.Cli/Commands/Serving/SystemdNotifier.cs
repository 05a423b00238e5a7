using System.Net.Sockets;
using System.Text;
using Broker.Server;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands.Serving;

/// <summary>
/// Reports the broker's state to systemd (sd_notify). The hosting library's integration reports readiness when the host
/// has started, which is before the broker has recovered its logs, joined the cluster and caught up.
/// </summary>
internal sealed partial class SystemdNotifier(BrokerService service, ILogger<SystemdNotifier> logger)
    : BackgroundService
{
    private const int SendTimeoutMs = 5_000;
    private const int PollMs = 100;
    private const int PollsPerStatus = 50;

    private readonly string? _socket = Environment.GetEnvironmentVariable("NOTIFY_SOCKET");

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        Notify("STOPPING=1\nSTATUS=Transferring leadership and flushing logs");
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (_socket is null)
            return;

        Notify("STATUS=Recovering logs and waiting for the metadata quorum");

        // BrokerService reports a failed start.
        for (int polls = 1; !stoppingToken.IsCancellationRequested && !IsStarted(service.Node, polls); polls++)
            await Task.Delay(PollMs, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stoppingToken.IsCancellationRequested)
            Notify($"READY=1\nSTATUS={(service.Node.IsStandby ? "Started as a standby site" : "Serving clients")}");
    }

    private bool IsStarted(BrokerNode node, int polls)
    {
        // The first site is a standby for a moment too, until it has read the store.
        if (node.IsStandby && (node.IsCaughtUp || polls > PollsPerStatus))
            return true;
        if (node.NotReadyReason is not { } reason)
            return true;

        // The extension keeps a unit with a start timeout from killing a broker that is catching up.
        if (node.Ready.IsCompleted && polls % PollsPerStatus == 0)
            Notify($"STATUS=Serving clients, but not ready: {reason}\nEXTEND_TIMEOUT_USEC=60000000");
        return false;
    }

    private void Notify(string state)
    {
        if (_socket is not ['/' or '@', ..])
            return;

        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTimeout = SendTimeoutMs;
            var address = new UnixDomainSocketEndPoint(_socket[0] == '@' ? $"\0{_socket[1..]}" : _socket);
            socket.SendTo(Encoding.UTF8.GetBytes(state), address);
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException)
        {
            LogFailed(logger, _socket, failure.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Cannot notify systemd at {Socket}: {Reason}")]
    private static partial void LogFailed(ILogger logger, string socket, string reason);
}
