using Broker.Client.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;
using Microsoft.CodeAnalysis.Text;

namespace Broker.Client.CodeFixes;

/// <summary>
/// Moves <c>Chunk</c> inside the consumer's batches. The next batch is then requested only after the last chunk.
/// </summary>
internal static class BatchFix
{
    public static Fix? ChunkEachBatch(IInvocationOperation chunk)
    {
        IOperation? source = chunk.Receiver();
        while (source is IInvocationOperation step && IsStateless(step))
            source = step.Receiver();
        if (chunk.TargetMethod.Name != "Chunk" || LoopOver(chunk) is not { } loop
            || source is not IInvocationOperation read || !read.IsSdk("IBrokerConsumer", "ReadAsync")
            || read.Syntax is not InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax method })
        {
            return null;
        }

        // A commit would include the batch's later chunks, and leaving the loop would pass over them.
        if (CommitMode.CallsOn(read.Receiver()!).Contains("CommitAsync") || loop.Body.Descendants().Any(each =>
            each is IReturnOperation { IsImplicit: false }
            || (each is IBranchOperation branch && branch.Target.Is(loop.ExitLabel))))
        {
            return null;
        }

        string batch = "batch";
        for (int i = 2; chunk.Syntax.DescendantTokens().Any(token => token.ValueText == batch); i++)
            batch = $"batch{i}";
        return new(
            "Chunk each of the consumer's batches",
            new TextChange(method.Name.Span, "ReadBatchesAsync"),
            Fix.Insert(read.Syntax.Span.End, $".SelectMany({batch} => {batch}"),
            Fix.Insert(chunk.Syntax.Span.End, ")"));
    }

    public static IForEachLoopOperation? LoopOver(IOperation sequence) =>
        sequence.PassedTo() is { TargetMethod.Name: "ConfigureAwait" or "WithCancellation" } configured
            ? LoopOver(configured)
            : sequence.Ancestors().FirstOrDefault(each => each is not IConversionOperation) as IForEachLoopOperation;

    // The overloads with an index would count from zero in each batch.
    private static bool IsStateless(IInvocationOperation step) => step.TargetMethod.Name is "OfType" or "Cast"
        || (step.TargetMethod.Name is "Where" or "Select"
            && step.Argument(1)?.Type is INamedTypeSymbol { TypeArguments.Length: 2 });
}
