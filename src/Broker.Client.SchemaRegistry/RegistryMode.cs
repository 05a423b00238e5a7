namespace Broker.Client.SchemaRegistry;

/// <summary>Which changes a registry or subject accepts.</summary>
public enum RegistryMode
{
    /// <summary>Schemas can be registered and deleted.</summary>
    ReadWrite,

    /// <summary>Changes are rejected.</summary>
    ReadOnly,

    /// <summary>Changes are rejected, also in subjects that have a mode of their own.</summary>
    ReadOnlyOverride,

    /// <summary>Schemas are registered with given ids and versions, without compatibility checks.</summary>
    Import,
}
