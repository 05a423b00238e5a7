namespace Broker.Client.SchemaRegistry;

/// <summary>What a new version of a subject must be compatible with.</summary>
public enum CompatibilityLevel
{
    /// <summary>Any schema is accepted.</summary>
    None,

    /// <summary>The new schema can read data of the latest version.</summary>
    Backward,

    /// <summary>The new schema can read data of every version.</summary>
    BackwardTransitive,

    /// <summary>The latest version can read data of the new schema.</summary>
    Forward,

    /// <summary>Every version can read data of the new schema.</summary>
    ForwardTransitive,

    /// <summary>Both <see cref="Backward"/> and <see cref="Forward"/>.</summary>
    Full,

    /// <summary>Both <see cref="BackwardTransitive"/> and <see cref="ForwardTransitive"/>.</summary>
    FullTransitive,
}
