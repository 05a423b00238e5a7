using Broker.Metadata;
using Broker.Server.Security;

namespace Broker.Server.Routing.Schemas;

/// <summary>Gives restored topics the subjects of their originals. Thread-safe.</summary>
internal interface ISubjectRestorer
{
    /// <summary>Returns the notes for the plan, which include every failure. May be repeated.</summary>
    /// <param name="backup">The registry's log in the backup point.</param>
    Task<List<string>> RestoreAsync(
        CallContext call, IReadOnlyList<TopicCopy> topics, IAsyncEnumerable<KeyValuePair<byte[], byte[]?>> backup,
        bool validateOnly);
}

/// <param name="Target">May equal <paramref name="Source"/>.</param>
/// <param name="Settings">Those of the target.</param>
internal sealed record TopicCopy(string Source, string Target, TopicSettings Settings);
