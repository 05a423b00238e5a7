using Broker.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Health;

/// <summary>
/// Times the same transfer between this broker and a peer, and between that peer and a second one: the two witnesses.
/// One comparison at a time; the peers' calls are served on any thread.
/// </summary>
/// <param name="delayTo">The recent delay of this broker's pings to a peer.</param>
internal sealed class SpeedProbe(PeerMesh mesh, Func<BrokerId, TimeSpan> delayTo, TimeProvider time)
{
    private const int ChunkBytes = 32 << 10;
    private const int MaxChunksInFlight = 128;

    /// <summary>A longer round trip comes from queues rather than distance.</summary>
    private static readonly TimeSpan LongestRoundTrip = TimeSpan.FromMilliseconds(200);

    private static readonly ReadOnlyMemory<byte> Chunk = new byte[ChunkBytes];

    private long _bytes;
    private int _pair;
    private bool _isSwapped;

    /// <summary>The bytes that probes have added to this broker's traffic, in each direction.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    public void Serve()
    {
        mesh.Serve(SpeedCalls.Echo, (_, body) =>
        {
            Interlocked.Add(ref _bytes, body.Length);
            return Chunk;
        });
        mesh.Serve(SpeedCalls.Witness, async (caller, request, _) => new WitnessResponse(
            await MeasureAsync(new BrokerId(request.Peer), request.Bytes, request.Limit), delayTo(caller)));
    }

    /// <summary>Returns null if a broken link or a lack of witnesses prevents the comparison.</summary>
    /// <param name="peers">The possible witnesses, in a stable order.</param>
    /// <param name="isSlow">Whether this broker is demoted.</param>
    public async Task<SpeedComparison?> CompareAsync(BrokerRegistration[] peers, long bytes, bool isSlow)
    {
        if (peers.Length < (isSlow ? 1 : 2))
            return null;

        long began = time.GetTimestamp();
        (BrokerId first, BrokerId second) = ChooseWitnesses(peers);
        var request = new WitnessRequest(second.Value, bytes, SpeedAssessment.PeerLimit(isSlow));
        WitnessResponse? witness =
            (await mesh.SendAsync(first, SpeedCalls.Witness, request, SpeedCalls.Timeout, default)).Value;

        // Without a second witness, a demoted broker can still recover by being fast.
        TimeSpan? between = witness?.Time ?? (isSlow ? TimeSpan.Zero : null);
        if (witness is null || between is null || SpeedAssessment.Limit(isSlow, between.Value) is not { } limit)
        {
            _pair = (_pair + 1) % peers.Length;
            return witness?.Time is { } slow ? new SpeedComparison(bytes, TimeSpan.Zero, slow) : null;
        }

        TimeSpan? own = witness.Delay >= limit ? witness.Delay : await MeasureAsync(first, bytes, limit);

        // One good link is enough to commit, so a demotion needs failures with both witnesses, and recovery only one.
        _isSwapped ^= !(isSlow && own < limit);
        return own is null ? null : new SpeedComparison(bytes, own.Value, between.Value, time.GetElapsedTime(began));
    }

    // Two brokers in one rack would be fast even if all links between racks were slow.
    private (BrokerId First, BrokerId Second) ChooseWitnesses(BrokerRegistration[] peers)
    {
        int start = _pair % peers.Length;
        BrokerRegistration one = peers[start];
        BrokerRegistration[] others = [.. peers[(start + 1)..], .. peers[..start]];
        BrokerRegistration other = others.OrderBy(each => each.Rack == one.Rack).FirstOrDefault(one);
        return _isSwapped ? (other.Id, one.Id) : (one.Id, other.Id);
    }

    /// <summary>
    /// The time to send the bytes and get them back, less what the distance explains, or the link's recent delay if
    /// that is longer. It stops at the limit, and starts small, so that it leaves little backlog on a slow link.
    /// </summary>
    private async Task<TimeSpan?> MeasureAsync(BrokerId peer, long bytes, TimeSpan limit)
    {
        if (mesh.SessionWith(peer) is null)
            return null;
        TimeSpan roundTrip = mesh.Topology.LinkWith(peer)?.RoundTrip ?? TimeSpan.Zero;
        roundTrip = roundTrip < LongestRoundTrip ? roundTrip : LongestRoundTrip;
        TimeSpan delay = delayTo(peer);
        if (delay >= limit)
            return delay;

        long began = time.GetTimestamp();
        TimeSpan distance = roundTrip;
        for (long left = bytes / ChunkBytes, wave = 1; left > 0; left -= wave, wave *= 2)
        {
            wave = Math.Min(wave, Math.Min(left, MaxChunksInFlight));

            // While the waves grow, so does TCP's window, which takes a second round trip.
            distance += (wave < MaxChunksInFlight ? 2 : 1) * roundTrip;
            TimeSpan timeout = limit + distance - time.GetElapsedTime(began);
            if (timeout <= TimeSpan.Zero)
                return limit;
            Task<PeerCallStatus>[] echoes = [.. Enumerable.Range(0, (int)wave).Select(_ => EchoAsync(peer, timeout))];
            foreach (Task<PeerCallStatus> echo in echoes)
            {
                if (await echo is not PeerCallStatus.Ok and var status)
                    return status == PeerCallStatus.TimedOut ? limit : null;
            }
        }

        return Longer(delay - roundTrip, Longer(TimeSpan.Zero, time.GetElapsedTime(began) - distance));
    }

    private async Task<PeerCallStatus> EchoAsync(BrokerId peer, TimeSpan timeout)
    {
        Interlocked.Add(ref _bytes, ChunkBytes);
        return (await mesh.SendAsync(peer, SpeedCalls.Echo, Chunk, timeout, default)).Status;
    }
}
