using Broker.Model;

namespace Broker.Server.Partitions;

/// <summary>A batch's base offset and largest timestamp.</summary>
internal readonly record struct BatchTime(Offset BaseOffset, long MaxTimestamp);
