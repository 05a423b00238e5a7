using System.Runtime.CompilerServices;

namespace Broker.Schemas;

/// <summary>Guards every recursion that input drives. A stack overflow cannot be caught and ends the process.</summary>
internal static class Nesting
{
    /// <summary>So few levels fit any stack, which spares flat payloads the check.</summary>
    private const int Shallow = 8;

    public static bool Allows(int depth, int limit) =>
        depth < Shallow || (depth <= limit && RuntimeHelpers.TryEnsureSufficientExecutionStack());
}
