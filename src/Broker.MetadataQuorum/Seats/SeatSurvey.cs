using Broker.Model;
using MessagePack;

namespace Broker.MetadataQuorum;

/// <summary>
/// Requests brokers' status in the quorum. Request and response both carry the newest known voter set.
/// </summary>
internal sealed class SeatSurvey(QuorumEnvironment environment, Seat seat)
{
    /// <summary>Requests one broker's status. Null if there is no response, or it is malformed.</summary>
    public async ValueTask<SeatReport?> AskAsync(BrokerId broker, TimeSpan patience, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte>? answer = await environment.Channel.CallAsync(
            broker, SeatCodec.Question(seat.Roll), patience, cancellation);
        try
        {
            return answer is { IsEmpty: false } bytes ? SeatCodec.ReadReport(bytes) : null;
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException)
        {
            environment.Log.Unreadable(broker, e);
            return null;
        }
    }

    /// <summary>Requests several brokers' status concurrently. Those that do not respond are left out.</summary>
    public async ValueTask<SortedDictionary<BrokerId, SeatReport>> AskAsync(
        IEnumerable<BrokerId> brokers, TimeSpan patience, CancellationToken cancellation)
    {
        var reports = new SortedDictionary<BrokerId, SeatReport>();
        (BrokerId Broker, Task<SeatReport?> Report)[] asked =
            [.. brokers.Select(broker => (broker, AskAsync(broker, patience, cancellation).AsTask()))];
        foreach ((BrokerId broker, Task<SeatReport?> report) in asked)
        {
            if (await report is { } said)
            {
                reports.Add(broker, said);
            }
        }

        return reports;
    }
}
