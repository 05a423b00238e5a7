namespace Broker.Protocol.Admin.Lag;

/// <param name="Groups">Those that read a topic that the caller may describe, each summed over such topics.</param>
/// <param name="Unavailable">The brokers that did not report. The groups that they coordinate are missing.</param>
internal sealed record LagList(IReadOnlyList<TotalLag> Groups, int[] Unavailable);

/// <param name="Lag">Offsets, or a queue's unfinished jobs. Null if a partition's leader did not respond.</param>
/// <param name="Status">Null then too, and if a broker that runs release 1.4.0 reported the group.</param>
internal sealed record TotalLag(string Group, long? Lag, LagStatus? Status);
