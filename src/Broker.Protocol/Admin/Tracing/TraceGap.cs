namespace Broker.Protocol.Admin.Tracing;

/// <param name="Cause"><c>deleted</c>, <c>in-transaction</c>, <c>unavailable</c> or <c>unreadable</c>.</param>
public sealed record TraceGap(string Topic, int Partition, string Cause, string Detail);
