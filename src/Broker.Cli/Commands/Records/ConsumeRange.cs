using Broker.Client;

namespace Broker.Cli.Commands.Records;

/// <summary>The records that <c>consume</c> prints.</summary>
/// <param name="Last">Replaces the start position: this many records before each partition's end.</param>
internal sealed record ConsumeRange(
    string Topic, int? Partition, StartPosition Start, long? Last, long Count, bool StopsAtEnd);
