using Broker.Model;
using Broker.Replication;
using Broker.Simulation.Time;

namespace Broker.Simulation.Network;

/// <summary>
/// The wires between brokers, and what can happen to them: delay, a link cut in one direction or both (silence, until
/// it is mended), connections reset, a machine that is off (silence) or up without the process (refused).
/// </summary>
public sealed class SimulatedNetwork(EventQueue queue)
{
    private readonly SortedDictionary<BrokerId, SimulatedListener> _listeners = [];
    private readonly SortedSet<(BrokerId From, BrokerId To)> _cut = [];
    private readonly SortedDictionary<(BrokerId From, BrokerId To), bool> _blocked = [];
    private readonly SortedSet<BrokerId> _off = [];
    private readonly List<SimulatedConnection> _ends = [];

    public EventQueue Queue => queue;

    /// <summary>The usual delay in ticks; now and then ten times as much.</summary>
    public long Delay { get; set; } = 3000;

    /// <summary>Added to every delay, in each direction.</summary>
    public TimeSpan Distance { get; set; }

    /// <summary>How long a name lookup takes before each connection.</summary>
    public TimeSpan LookupTime { get; set; }

    /// <summary>The chance that the end of a process resets one of its connections instead of closing it.</summary>
    public double ResetChance { get; set; } = 0.5;

    /// <summary>Whether a process ends with an unread ping on every connection that it has accepted.</summary>
    public bool ResetsAccepted { get; set; }

    /// <summary>Hears of every frame as it leaves a broker.</summary>
    public Action<BrokerId, BrokerId, byte[]>? FrameSent { get; set; }

    /// <summary>The hosts that send slowly, until <see cref="MendAll"/>.</summary>
    internal Dictionary<BrokerId, SlowHost> Outbound { get; } = [];

    /// <summary>Likewise, those that receive slowly.</summary>
    internal Dictionary<BrokerId, SlowHost> Inbound { get; } = [];

    /// <summary>If set, <see cref="Distance"/> applies only to this broker's links.</summary>
    internal BrokerId? DistantBroker { get; set; }

    /// <summary>The network as one process sees it.</summary>
    public IPeerNetwork For(BrokerId broker, Life life) => new Seat(this, broker, life);

    public static HostAndPort AddressOf(BrokerId broker) => new($"broker-{broker}", 9000 + broker.Value);

    public bool IsCut(BrokerId from, BrokerId to) => _cut.Contains((from, to));

    public void Cut(BrokerId from, BrokerId to) => _cut.Add((from, to));

    public bool CanDial(BrokerId from, BrokerId to) =>
        !IsCut(from, to) && !IsCut(to, from) && !_blocked.ContainsKey((from, to));

    /// <summary>
    /// A firewall rule for the connections that one broker dials to another, until <see cref="MendAll"/>. They become
    /// silent or, if the rule rejects, are reset and refused.
    /// </summary>
    public void Block(BrokerId from, BrokerId to, bool rejects)
    {
        _blocked[(from, to)] = rejects;
        foreach (SimulatedConnection end in _ends.Where(end => rejects && end.Dial == (from, to)).ToList())
        {
            end.Out.Lose();
            end.Break();
        }
    }

    public void Mend(BrokerId from, BrokerId to)
    {
        if (!_cut.Remove((from, to)))
            return;

        foreach (SimulatedConnection end in _ends.ToList())
        {
            if (end.Local == from)
                end.Out.Schedule();
        }
    }

    public void MendAll()
    {
        Outbound.Clear();
        Inbound.Clear();
        foreach ((BrokerId from, BrokerId to) in _cut.ToList())
            Mend(from, to);
        if (_blocked.Count == 0)
            return;

        _blocked.Clear();
        foreach (SimulatedConnection end in _ends.ToList())
            end.Out.Schedule();
    }

    /// <summary>Like <see cref="MendAll"/>, but each connection resumes only at its next retransmission.</summary>
    public void MendAllWithBackoff()
    {
        _ends.ForEach(end => end.Out.AwaitRetransmission());
        MendAll();
    }

    /// <summary>Every connection of a broker breaks; what is under way on them is lost.</summary>
    public void Reset(BrokerId broker)
    {
        foreach (SimulatedConnection end in _ends.Where(end => end.Local == broker).ToList())
        {
            SimulatedConnection other = end.Out.To;
            end.Out.Lose();
            other.Out.Lose();
            end.Break();
            other.Break();
        }
    }

    public void PowerOff(BrokerId broker)
    {
        _off.Add(broker);
        _listeners.Remove(broker);
        _ends.RemoveAll(end => end.Local == broker);
    }

    public void PowerOn(BrokerId broker) => _off.Remove(broker);

    /// <summary>
    /// The process is gone, its machine is not: the kernel ends its connections and refuses new ones.
    /// </summary>
    public void ProcessGone(BrokerId broker)
    {
        _listeners.Remove(broker);
        foreach (SimulatedConnection end in _ends.Where(end => end.Local == broker).ToList())
            end.Abort(losesWhatIsUnderway: queue.Chance(ResetChance) || (ResetsAccepted && end.Dial.To == broker));
        _ends.RemoveAll(end => end.Local == broker);
    }

    internal bool HoldsBack(SimulatedConnection sender, BrokerId to) =>
        IsCut(sender.Local, to) || _blocked.ContainsKey(sender.Dial);

    internal SlowHost? SlowHostBetween(BrokerId from, BrokerId to) =>
        Outbound.GetValueOrDefault(from) ?? Inbound.GetValueOrDefault(to);

    internal long DrawDelay(BrokerId from, BrokerId to)
    {
        long delay = queue.Draw(Delay / 4, Delay * 2);
        bool isDistant = DistantBroker is not { } distant || distant == from || distant == to;
        return (isDistant ? Distance.Ticks : 0) + (queue.Chance(0.02) ? delay * 10 : delay)
            + (SlowHostBetween(from, to)?.DrawRetransmissionDelay() ?? 0);
    }

    internal void Sends(BrokerId from, BrokerId to, byte[] frame)
    {
        queue.Trace.Mix(Crc32C.Compute(frame));
        FrameSent?.Invoke(from, to, frame);
    }

    internal void Arrived(Direction direction, in Direction.Packet packet)
    {
        SimulatedConnection end = direction.To;
        if (_off.Contains(end.Local))
            return;

        if (end.Life.IsAlive && !end.IsDisposed)
            end.Receive(packet);
        else if (!packet.IsReset)
            end.Out.Send(null, isReset: true);
    }

    internal void Closed(SimulatedListener listener)
    {
        BrokerId broker = _listeners.FirstOrDefault(known => known.Value == listener).Key;
        if (_listeners.TryGetValue(broker, out SimulatedListener? known) && known == listener)
            _listeners.Remove(broker);
    }

    private SimulatedListener Listen(BrokerId broker, Life life, HostAndPort bind)
    {
        var listener = new SimulatedListener(this, life, bind);
        _listeners[broker] = listener;
        return listener;
    }

    private async ValueTask<IPeerConnection> ConnectAsync(
        BrokerId from, Life life, HostAndPort address, CancellationToken token)
    {
        var to = new BrokerId(address.Port - 9000);
        var answer = new TaskCompletionSource<IPeerConnection>();
        long roundTrip = DrawDelay(from, to) + DrawDelay(to, from);
        queue.After(LookupTime.Ticks + roundTrip, queue.World, "connect", () => Answer(from, life, to, answer, token));
        return await answer.Task.WaitAsync(token);
    }

    // Where a link is cut or the machine is off, the SYN is repeated every second until the caller gives up.
    private void Answer(
        BrokerId from, Life life, BrokerId to, TaskCompletionSource<IPeerConnection> answer, CancellationToken token)
    {
        if (!life.IsAlive || token.IsCancellationRequested)
            return;

        bool isRejected = _blocked.GetValueOrDefault((from, to)) && !IsCut(from, to) && !IsCut(to, from);
        if (!isRejected && (!CanDial(from, to) || _off.Contains(to)))
        {
            queue.After(TimeSpan.TicksPerSecond, queue.World, "connect", () => Answer(from, life, to, answer, token));
            return;
        }

        if (isRejected || !_listeners.TryGetValue(to, out SimulatedListener? listener))
        {
            answer.TrySetException(
                new PeerConnectionException(PeerConnectionError.Refused, $"{AddressOf(to)}: refused"));
            return;
        }

        var near = new SimulatedConnection(this, life, from, to) { Dial = (from, to) };
        var far = new SimulatedConnection(this, listener.Life, to, from) { Dial = (from, to) };
        near.Out = new Direction(this, near, far);
        far.Out = new Direction(this, far, near);
        _ends.RemoveAll(end => end.IsBroken && end.Out.BytesUnderway == 0);
        _ends.Add(near);
        _ends.Add(far);
        listener.Add(far);
        answer.TrySetResult(near);
    }

    private sealed class Seat(SimulatedNetwork network, BrokerId broker, Life life) : IPeerNetwork
    {
        public ValueTask<IPeerConnection> ConnectAsync(HostAndPort address, CancellationToken token) =>
            network.ConnectAsync(broker, life, address, token);

        public IPeerListener Listen(HostAndPort bind) => network.Listen(broker, life, bind);
    }
}
