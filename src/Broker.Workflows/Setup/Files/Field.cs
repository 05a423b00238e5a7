namespace Broker.Workflows.Setup.Files;

/// <summary>A key of an entry in a setup file.</summary>
internal sealed record Field(string Name, FieldType Type, string Description, FieldRole Role = FieldRole.Value)
{
    /// <summary>The key in <see cref="Resource.Values"/>: a config's name, if the field stands for one.</summary>
    public string Key { get; init; } = Name;
}

internal enum FieldRole
{
    /// <summary>Reset if the file omits it.</summary>
    Value,

    /// <summary>Left as it is if the file omits it.</summary>
    Optional,

    /// <summary>Required, and not compared.</summary>
    Name,

    /// <summary>Optional, and not compared: it identifies the resource further.</summary>
    Qualifier,

    /// <summary>Where a secret comes from. Neither compared nor quoted, in case it is the secret itself.</summary>
    Secret,
}
