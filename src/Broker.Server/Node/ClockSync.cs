using System.Buffers.Binary;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Monitoring;
using Broker.Server.Timing;

namespace Broker.Server.Node;

/// <summary>Reads the other brokers' clocks and updates the <see cref="ClusterClock"/>.</summary>
internal sealed class ClockSync : IPeerObserver
{
    public static readonly PeerCall<NoBody, Times> Call = new(
        PeerMethods.ClusterTime, PeerCodec.Empty, new(times => times.Encode(), Times.Decode));

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly ClusterClock _clock;
    private readonly PeerMesh _mesh;
    private readonly BrokerOptions _options;
    private readonly ClockMonitor _monitor;
    private readonly ClockAgreement _agreement;
    private readonly Pulse _connected = new();
    private readonly TaskCompletionSource _known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isAgreed;

    public ClockSync(ClusterClock clock, PeerMesh mesh, BrokerOptions options, ClockMonitor monitor)
    {
        (_clock, _mesh, _options, _monitor) = (clock, mesh, options, monitor);
        _agreement = new ClockAgreement(options.ClockStepDelay);
        mesh.Serve(Call, (_, _) => new(Cluster: _isAgreed ? clock.Unskipped : null, System: clock.SystemNow));
        mesh.Observe(this);
    }

    /// <summary>Completes once the clock may be used for stored timestamps.</summary>
    /// <param name="passed">Without the metadata quorum, a time that has certainly passed. Otherwise null.</param>
    public async Task StartAsync(IMetadataLog log, DateTimeOffset? passed, NodeWork work, CancellationToken stop)
    {
        if (passed is { } time)
            _agreement.StartWithoutMajority(_clock.OffsetOf(time - _clock.Skipped, _clock.Uptime).Min);
        work.Add(cancellation => RunAsync(log, cancellation));
        while (!await _known.Task.WithinAsync(TimeSpan.FromSeconds(10), _clock, stop))
            _monitor.LogWaiting();
    }

    void IPeerObserver.SessionUp(PeerIdentity peer) => _connected.Fire();

    void IPeerObserver.SessionDown(PeerIdentity peer)
    {
    }

    void IPeerObserver.ProcessGone(BrokerId broker, ProcessIncarnation process)
    {
    }

    private async Task RunAsync(IMetadataLog log, CancellationToken cancellation)
    {
        while (true)
        {
            Task connected = _connected.Next;
            await CompareAsync(PeersOf(log), cancellation);
            await connected.WithinAsync(Interval, _clock.Ticks, cancellation);
        }
    }

    // Voters count even while they are down, or the first broker of a cold start would be a majority by itself.
    private BrokerId[] PeersOf(IMetadataLog log) =>
    [
        .. log.Image.Brokers.Values.Where(broker => broker.IsAlive || _mesh.SessionWith(broker.Id) is not null)
            .Select(broker => broker.Id)
            .Union((log as IMetadataVoters)?.Voters ?? _options.MetadataVoters.Select(voter => voter.Id))
            .Where(id => id != _options.Id).Order(),
    ];

    private async Task CompareAsync(BrokerId[] peers, CancellationToken cancellation)
    {
        TimeSpan began = _clock.Uptime;
        ClockOffset own = _clock.OffsetOf(_clock.SystemNow, began);
        Task<ClockReading?>[] calls = [.. peers.Select(peer => ReadAsync(peer, cancellation))];
        List<ClockReading> readings = [];
        foreach (Task<ClockReading?> call in calls)
        {
            if (await call is { } reading)
                readings.Add(reading);
        }

        _agreement.Update(began, own, readings, peers.Length + 1);
        _clock.Update(_agreement.Offset, began);
        _isAgreed = _agreement.IsAgreed;
        if (!_agreement.IsKnown)
            return;

        _monitor.Update(own.AheadOf(_agreement.Offset), _agreement.Offset.Width);
        _known.TrySetResult();
    }

    private async Task<ClockReading?> ReadAsync(BrokerId peer, CancellationToken cancellation)
    {
        TimeSpan sent = _clock.Uptime;
        PeerResult<Times> reply = await _mesh.SendAsync(peer, Call, default, CallTimeout, cancellation);

        return reply.Value is { System: { } system, Cluster: var cluster }
            ? new(_clock.OffsetOf(system, sent), cluster is { } agreed ? _clock.OffsetOf(agreed, sent) : null)
            : null;
    }

    /// <summary>Encoded as two little-endian UTC tick counts, with -1 for null.</summary>
    /// <param name="Cluster">Null until a majority has confirmed the cluster time.</param>
    internal sealed record Times(DateTimeOffset? System, DateTimeOffset? Cluster)
    {
        public static Times Decode(ReadOnlyMemory<byte> body) => new(Read(body.Span), Read(body.Span[sizeof(long)..]));

        public byte[] Encode()
        {
            byte[] body = new byte[2 * sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(body, System?.UtcTicks ?? -1);
            BinaryPrimitives.WriteInt64LittleEndian(body.AsSpan(sizeof(long)), Cluster?.UtcTicks ?? -1);
            return body;
        }

        private static DateTimeOffset? Read(ReadOnlySpan<byte> bytes) =>
            BinaryPrimitives.ReadInt64LittleEndian(bytes) is >= 0 and long ticks
            && ticks <= DateTimeOffset.MaxValue.UtcTicks
                ? new DateTimeOffset(ticks, TimeSpan.Zero)
                : null;
    }
}
