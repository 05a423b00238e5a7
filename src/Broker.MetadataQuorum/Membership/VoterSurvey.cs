using Broker.Model;
using MessagePack;

namespace Broker.MetadataQuorum;

/// <summary>
/// Requests brokers' status in the quorum. Request and response both carry the newest known voter set.
/// </summary>
internal sealed class VoterSurvey(QuorumEnvironment environment, LocalVoter seat)
{
    /// <summary>Requests one broker's status. Null if there is no response, or it is malformed.</summary>
    public async ValueTask<MemberReport?> AskAsync(BrokerId broker, TimeSpan patience, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte>? answer = await environment.Channel.CallAsync(
            broker, VoterCodec.Question(seat.Roll), patience, cancellation);
        try
        {
            return answer is { IsEmpty: false } bytes ? VoterCodec.ReadReport(bytes) : null;
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException)
        {
            environment.Log.Unreadable(broker, e);
            return null;
        }
    }

    /// <summary>Requests several brokers' status concurrently. Those that do not respond are left out.</summary>
    public async ValueTask<SortedDictionary<BrokerId, MemberReport>> AskAsync(
        IEnumerable<BrokerId> brokers, TimeSpan patience, CancellationToken cancellation)
    {
        var reports = new SortedDictionary<BrokerId, MemberReport>();
        (BrokerId Broker, Task<MemberReport?> Report)[] asked =
            [.. brokers.Select(broker => (broker, AskAsync(broker, patience, cancellation).AsTask()))];
        foreach ((BrokerId broker, Task<MemberReport?> report) in asked)
        {
            if (await report is { } said)
            {
                reports.Add(broker, said);
            }
        }

        return reports;
    }
}
