namespace Broker.Server.Controller;

/// <summary>
/// Decisions of one kind may share a metadata entry. Its records then have the same index, and subscribers do not see
/// the images between them, so a kind holds only decisions for which neither matters.
/// </summary>
internal enum DecisionKind
{
    /// <summary>Always gets its own entry. Registrations and reassignments are ordered by their indexes.</summary>
    Exclusive,

    /// <summary>New topics and partitions, configs of topics and groups, and leadership reports.</summary>
    Update,

    /// <summary>Separate from updates, so that no entry deletes a topic and creates another with its name.</summary>
    Deletion,
}
