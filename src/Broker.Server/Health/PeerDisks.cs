using System.Buffers.Binary;
using System.Collections.Immutable;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Health;

/// <param name="State">The broker's verdict on its own disk.</param>
/// <param name="Latency">See <see cref="DiskAssessment.Latency"/>.</param>
internal sealed record DiskStatus(DiskState State, int Latency)
{
    private const int Size = 1 + sizeof(int);

    public static readonly PeerCodec<DiskStatus> Codec = new(
        status => status.Encode(),
        body => new((DiskState)body.Span[0], BinaryPrimitives.ReadInt32LittleEndian(body.Span[1..])));

    private byte[] Encode()
    {
        byte[] bytes = new byte[Size];
        bytes[0] = (byte)State;
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(1), Latency);
        return bytes;
    }
}

/// <summary>
/// The recent status of the other brokers' disks. A broker with a suspect disk sends its status and gets theirs in
/// response, so a healthy cluster exchanges nothing. Thread-safe.
/// </summary>
internal sealed class PeerDisks(PeerMesh mesh, Func<IEnumerable<BrokerId>> brokers, Func<DiskStatus> own)
{
    public const int ExchangeSamples = 5;

    private const int LifetimeSamples = 50;

    public static readonly PeerCall<DiskStatus, DiskStatus> Call = new(
        PeerMethods.DiskState, DiskStatus.Codec, DiskStatus.Codec);

    private readonly Lock _gate = new();
    private readonly SortedDictionary<BrokerId, (DiskStatus Status, long Expires)> _reports = [];
    private long _samples;

    public void Serve() => mesh.Serve(Call, (caller, status) =>
    {
        Record(caller, status);
        return own();
    });

    public void Exchange()
    {
        foreach (BrokerId peer in brokers().Where(peer => peer != mesh.Self.Broker))
            _ = ExchangeAsync(peer);
    }

    /// <summary>Ages the reports by one sample, and returns those that have not expired.</summary>
    public ImmutableArray<(BrokerId Broker, DiskStatus Status)> Sample()
    {
        lock (_gate)
        {
            _samples++;
            if (_reports.Count == 0)
                return [];
            foreach (BrokerId peer in _reports.Keys.Where(peer => _reports[peer].Expires < _samples).ToList())
                _reports.Remove(peer);
            return [.. _reports.Select(report => (report.Key, report.Value.Status))];
        }
    }

    private async Task ExchangeAsync(BrokerId peer)
    {
        PeerResult<DiskStatus> reply = await mesh.SendAsync(
            peer, Call, own(), DiskAssessment.SampleInterval * LifetimeSamples, CancellationToken.None);
        if (reply.Value is { } status)
            Record(peer, status);
    }

    private void Record(BrokerId peer, DiskStatus status)
    {
        lock (_gate)
            _reports[peer] = (status, _samples + LifetimeSamples);
    }
}
