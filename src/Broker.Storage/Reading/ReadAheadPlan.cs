using Broker.Model;

namespace Broker.Storage;

/// <summary>The arguments of a predicted read, and the state of the log for which its result is valid.</summary>
/// <param name="Segments">Compared by reference: compaction, deletion and rolling replace the array.</param>
internal readonly record struct ReadAheadPlan(
    Offset From, Offset Limit, long MaxBytes, Segment[] Segments, int Truncations, long Timestamp);
