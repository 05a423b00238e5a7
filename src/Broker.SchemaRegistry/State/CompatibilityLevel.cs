namespace Broker.SchemaRegistry;

/// <summary>The numbers are stored.</summary>
internal enum CompatibilityLevel : sbyte
{
    None = 0,
    Backward = 1,
    BackwardTransitive = 2,
    Forward = 3,
    ForwardTransitive = 4,
    Full = 5,
    FullTransitive = 6,
}

/// <summary>The numbers are stored.</summary>
internal enum RegistryMode : sbyte
{
    ReadWrite = 0,
    ReadOnly = 1,

    /// <summary>As the global mode, it overrides the modes of subjects.</summary>
    ReadOnlyOverride = 2,
    Import = 3,
}

/// <summary>The names of levels and modes in the REST API.</summary>
internal static class ConfigNames
{
    public static readonly string[] Levels =
        ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];

    public static readonly string[] Modes = ["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"];

    public static readonly string[] Policies = ["STRICT", "LENIENT"];

    public static string Name(this CompatibilityLevel level) => Levels[(int)level];

    public static string Name(this RegistryMode mode) => Modes[(int)mode];
}
