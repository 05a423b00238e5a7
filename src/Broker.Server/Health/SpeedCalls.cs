using System.Text.Json.Serialization;
using Broker.Replication;

namespace Broker.Server.Health;

/// <summary>The calls that compare brokers' speed. None of them waits behind new entries.</summary>
internal static class SpeedCalls
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public static readonly PeerCall<SpeedStatus, SpeedStatus> Status = new(
        PeerMethods.SpeedStatus,
        PeerCodec.Json(SpeedJson.Default.SpeedStatus),
        PeerCodec.Json(SpeedJson.Default.SpeedStatus))
    {
        Path = PeerCallPath.Urgent,
    };

    /// <summary>Its chunks would delay the urgent calls. It may wait behind catch-up: a timeout is a result.</summary>
    public static readonly PeerCall<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> Echo = new(
        PeerMethods.SpeedEcho, PeerCodec.Bytes, PeerCodec.Bytes)
    {
        Path = PeerCallPath.Bulk,
    };

    public static readonly PeerCall<WitnessRequest, WitnessResponse> Witness = new(
        PeerMethods.SpeedWitness,
        PeerCodec.Json(SpeedJson.Default.WitnessRequest),
        PeerCodec.Json(SpeedJson.Default.WitnessResponse))
    {
        Path = PeerCallPath.Urgent,
    };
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
