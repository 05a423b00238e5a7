using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Health;
using Broker.Replication;
using Broker.Server.Security;

namespace Broker.Server.Admin.Checks;

/// <summary>Gets the <see cref="StartReport.Obstacles"/> of any broker. Callers authorize. Thread-safe.</summary>
internal sealed partial class StartObstacles(PeerMesh mesh, Func<CancellationToken, Task<StartReport>> checkOwn)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private static readonly PeerCall<NoBody, IReadOnlyList<string>> Call =
        new(PeerMethods.StartObstacles, PeerCodec.Empty, PeerCodec.Json(ObstacleJson.Default.IReadOnlyListString))
        {
            RequiredLevel = FeatureLevel.StartChecks,
        };

    public void Serve() => mesh.Serve(Call, async (_, _, token) => (await checkOwn(token)).Obstacles);

    /// <summary>Finds none below the call's feature level, so that a rolling upgrade can reach that level.</summary>
    public async Task<IReadOnlyList<string>> FindAsync(CallContext call, BrokerId broker)
    {
        if (broker == mesh.Self.Broker)
            return (await checkOwn(call.Cancellation)).Obstacles;

        var reply = await mesh.SendAsync(broker, Call, default, Timeout, call.Cancellation);
        return reply.Value ?? (reply.Status == PeerCallStatus.UnknownMethod
            ? []
            : [$"broker {broker} did not report whether it could start again: repeat the check, and see its log"]);
    }

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
    [JsonSerializable(typeof(IReadOnlyList<string>))]
    private sealed partial class ObstacleJson : JsonSerializerContext;
}
