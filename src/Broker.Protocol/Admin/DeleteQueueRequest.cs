using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin;

/// <param name="Name">Of a queue, or of any other share group.</param>
/// <param name="Force">Also deletes unfinished jobs, dead letters, and what other groups have not read.</param>
/// <param name="IsRetry">An earlier attempt may have deleted it, so a missing group is no error.</param>
internal sealed record DeleteQueueRequest(string Name, bool Force = false, bool IsRetry = false)
{
    /// <summary>Leaves a queue's dead-letter topic, and deletes nothing if the name is not that of a queue.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsDeadLetters { get; init; }
}
