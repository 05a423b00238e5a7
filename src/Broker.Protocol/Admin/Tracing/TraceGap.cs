namespace Broker.Protocol.Admin.Tracing;

/// <param name="Cause">
/// <c>deleted</c>, <c>in-transaction</c>, <c>unavailable</c> or <c>unreadable</c>. In
/// <see cref="TracePage.Unsearched"/>, <c>encoded</c> or <c>omitted</c>.
/// </param>
public sealed record TraceGap(string Topic, int Partition, string Cause, string Detail);
