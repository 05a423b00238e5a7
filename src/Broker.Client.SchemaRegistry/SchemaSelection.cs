namespace Broker.Client.SchemaRegistry;

/// <summary>Which schema id a serde writes.</summary>
public enum SchemaSelection
{
    /// <summary>That of the value's own schema, which is registered if the subject lacks it.</summary>
    Register,

    /// <summary>That of the value's own schema, which must be registered already.</summary>
    Lookup,

    /// <summary>That of the subject's latest version, which the value must fit.</summary>
    Latest,
}
