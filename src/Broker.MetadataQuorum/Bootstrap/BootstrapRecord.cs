using System.Collections.Immutable;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>The bootstrap record: the content of <see cref="BootstrapFile"/>.</summary>
/// <param name="Stage">The state of this data directory's membership.</param>
/// <param name="Incarnation">The incarnation that wrote the record.</param>
/// <param name="Founders">The initial voters; empty if this broker joined later, or was removed.</param>
internal sealed record BootstrapRecord(
    VoterStage Stage, Incarnation Incarnation, ImmutableArray<InitialVoter> Founders);
