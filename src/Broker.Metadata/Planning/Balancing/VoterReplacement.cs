using Broker.Model;

namespace Broker.Metadata;

/// <param name="New">Null if the old voter is only removed.</param>
/// <param name="IsStuck">A new voter is needed and there is no candidate, so nothing changes.</param>
/// <param name="Cause">Completes "the old voter …".</param>
internal sealed record VoterReplacement(BrokerId Old, BrokerId? New, bool IsStuck, string Cause);
