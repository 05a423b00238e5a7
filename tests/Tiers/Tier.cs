namespace Tiers;

/// <summary>
/// Scales a test to the tier in <c>BROKER_TEST_TIER</c>: quick, default (also when unset) or full. This folder is
/// compiled into every suite.
/// </summary>
internal static class Tier
{
    private const string Variable = "BROKER_TEST_TIER";
    private const int DefaultStride = 7;

    public static bool IsFull => Stride == 1;

    /// <summary>A sweep over crash points tries one in this many. Prime, so it does not align with a cycle.</summary>
    public static int Stride { get; } = Environment.GetEnvironmentVariable(Variable) switch
    {
        "quick" => 29,
        null or "" or "default" => DefaultStride,
        "full" => 1,
        string other => throw new InvalidOperationException($"{Variable} is '{other}'; use quick, default or full."),
    };

    /// <summary>This tier's share of the full tier's seeds or cases, rounded up.</summary>
    public static int Scale(int full) => (full + Stride - 1) / Stride;

    /// <summary>Like <see cref="Scale"/>, but no more than in the default tier: a job adds new seeds.</summary>
    public static int FixedSeeds(int full) => IsFull ? (full + DefaultStride - 1) / DefaultStride : Scale(full);
}
