using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Replication;

namespace Broker.Server.Health;

/// <summary>The calls that compare brokers' speed. They use the bulk lane, which new entries do not delay.</summary>
internal static class SpeedCalls
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public static readonly PeerCall<SpeedStatus, SpeedStatus> Status = OnBulkLane<SpeedStatus, SpeedStatus>(new(
        PeerMethods.SpeedStatus,
        PeerCodec.Json(SpeedJson.Default.SpeedStatus),
        PeerCodec.Json(SpeedJson.Default.SpeedStatus)));

    public static readonly PeerCall<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> Echo =
        OnBulkLane<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(
            new(PeerMethods.SpeedEcho, PeerCodec.Bytes, PeerCodec.Bytes));

    public static readonly PeerCall<WitnessRequest, WitnessResponse> Witness = OnBulkLane(
        new PeerCall<WitnessRequest, WitnessResponse>(
            PeerMethods.SpeedWitness,
            PeerCodec.Json(SpeedJson.Default.WitnessRequest),
            PeerCodec.Json(SpeedJson.Default.WitnessResponse)));

    private static PeerCall<TRequest, TResponse> OnBulkLane<TRequest, TResponse>(PeerCall<TRequest, TResponse> call) =>
        call with { Path = PeerCallPath.Bulk, RequiredLevel = FeatureLevel.SlowBrokers };
}

/// <param name="IsSlow">The sender's verdict on itself.</param>
/// <param name="Delay">The recent delay of the sender's pings to the receiver.</param>
internal sealed record SpeedStatus(bool IsSlow, TimeSpan Delay);

/// <summary>Asks a broker to probe its link with another one, for at most the limit.</summary>
internal sealed record WitnessRequest(int Peer, long Bytes, TimeSpan Limit);

/// <param name="Time">The probe's result; null if the two brokers are not connected.</param>
/// <param name="Delay">The recent delay of the witness's pings to the caller.</param>
internal sealed record WitnessResponse(TimeSpan? Time, TimeSpan Delay);

[JsonSerializable(typeof(SpeedStatus))]
[JsonSerializable(typeof(WitnessRequest))]
[JsonSerializable(typeof(WitnessResponse))]
internal sealed partial class SpeedJson : JsonSerializerContext;
