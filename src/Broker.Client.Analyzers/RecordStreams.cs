using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Client.Analyzers;

/// <summary>Traces a sequence back through its operators to the consumer that it reads.</summary>
internal static class RecordStreams
{
    /// <summary>The operators that request an element before their caller has finished the previous one.</summary>
    private static readonly HashSet<string> Buffering =
    [
        "Chunk", "Buffer", "TakeLast", "SkipLast", "Reverse", "Shuffle", "GroupBy", "AggregateBy", "CountBy",
        "Order", "OrderBy", "OrderDescending", "OrderByDescending", "Merge", "AsParallel",
        "ToList", "ToArray", "ToDictionary", "ToHashSet", "ToLookup", "ToImmutableArray", "ToImmutableList",
        "ToListAsync", "ToArrayAsync", "ToDictionaryAsync", "ToHashSetAsync", "ToLookupAsync",
    ];

    /// <summary>The read whose records this call buffers, or null.</summary>
    public static IInvocationOperation? BufferedRead(IInvocationOperation call) =>
        Buffers(call.TargetMethod) ? ReadOf(call.Receiver()) : null;

    /// <summary>The read that advances in step with a sequence, or null.</summary>
    public static IInvocationOperation? ReadOf(IOperation? sequence)
    {
        for (int depth = 0; depth < Variables.MaxDepth && IsLazy(sequence?.Unconverted().Type); depth++)
        {
            IOperation origin = sequence!.Origin();
            switch ((origin as ITranslatedQueryOperation)?.Operation ?? origin)
            {
                case IInvocationOperation { TargetMethod.ContainingType.Name: "IBrokerConsumer" } read:
                    return read.TargetMethod.IsSdk() ? read : null;
                case IInvocationOperation call when call.TargetMethod.IsIn("System") && !Buffers(call.TargetMethod):
                    sequence = call.Receiver();
                    break;
                case ILocalReferenceOperation reassigned:
                    sequence = reassigned.Sources().FirstOrDefault();
                    break;
                default:
                    return null;
            }
        }

        return null;
    }

    private static bool Buffers(IMethodSymbol method) =>
        (Buffering.Contains(method.Name) || method.ContainingType?.Name == "Parallel") && method.IsIn("System");

    private static bool IsLazy(ITypeSymbol? type) =>
        type?.Name
            is "IAsyncEnumerable" or "ConfiguredCancelableAsyncEnumerable" or "IAsyncEnumerator" or "IEnumerable";
}
