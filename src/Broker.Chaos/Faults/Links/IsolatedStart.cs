using System.Net.Sockets;
using Broker.Chaos.Clusters;
using Broker.Model;

namespace Broker.Chaos.Faults.Links;

/// <summary>Stock clients wait for a broker that accepts them and does not respond, so this checks for one.</summary>
internal sealed class IsolatedStart : Isolate
{
    /// <summary>An ApiVersions request of version 0, with its length.</summary>
    private static readonly byte[] Request = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 255, 255];

    private Node? _restarted;

    public override string Name => "isolated-start";

    public override string Description => "one broker is isolated from the other brokers, and then restarts";

    public override bool IsAlone => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        string detail = await base.BeginAsync(rig, victims, dice);
        (_restarted, Stall) = (victims[0], null);
        await (dice.Next(2) == 0 ? _restarted.KillAsync() : _restarted.StopAsync());
        await _restarted.StartAsync();
        return detail;
    }

    public override async Task EndAsync(Rig rig)
    {
        if (_restarted is { } node && rig.RecoveryLimit is { } limit
            && await HoldsAsync(node.Addresses.ClientAdvertised, limit))
        {
            Stall = $"starting broker {node.Id} accepted a connection and did not respond for {limit.TotalSeconds} s";
        }

        _restarted = null;
        await base.EndAsync(rig);
    }

    private static async Task<bool> HoldsAsync(HostAndPort address, TimeSpan limit)
    {
        using CancellationTokenSource timeout = new(limit);
        using Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(address.Host, address.Port, timeout.Token);
            await socket.SendAsync(Request, timeout.Token);
            await socket.ReceiveAsync(new byte[1], timeout.Token);
            return false;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return failure is OperationCanceledException;
        }
    }
}
