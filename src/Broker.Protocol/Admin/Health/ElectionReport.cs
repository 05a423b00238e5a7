using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <param name="Time">When the reporting broker learned of the leader, in Unix milliseconds.</param>
/// <param name="Reason">Empty unless the reporting broker won.</param>
internal sealed record ElectionReport(int Term, BrokerId Leader, long Time, string Reason);
