using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// The state of a redrive between two steps. The caller holds it, so any broker can take the next, also one of another
/// version.
/// </summary>
internal abstract record RedriveCursor(long Redriven, long Skipped)
{
    private const string QueuePrefix = "queue:";

    private static RedriveJson Json => RedriveJson.Default;

    public static RedriveCursor Decode(string text)
    {
        try
        {
            if (text.StartsWith(QueuePrefix, StringComparison.Ordinal))
                return JsonSerializer.Deserialize(text[QueuePrefix.Length..], Json.QueueCursor) ?? throw Foreign();
            return JsonSerializer.Deserialize(text, Json.TopicCursor) is { Ends: not null } cursor
                && cursor.Positions?.Length == cursor.Ends.Length ? cursor : throw Foreign();
        }
        catch (JsonException)
        {
            throw Foreign();
        }
    }

    public static AdminException Foreign() =>
        new(ErrorCode.InvalidRequest, "the cursor is not from a redrive; begin without one");

    public RedriveResponse End(RedriveStep step, bool isComplete) =>
        new(step.Source.Name, Redriven, Skipped, isComplete);

    public RedriveResponse Continue(RedriveStep step) => End(step, isComplete: false) with
    {
        Cursor = (this is QueueCursor ? QueuePrefix : "") + JsonSerializer.Serialize(this, GetType(), Json),
    };
}

[JsonSerializable(typeof(QueueCursor))]
[JsonSerializable(typeof(TopicCursor))]
internal sealed partial class RedriveJson : JsonSerializerContext;
