using System.Collections.Immutable;
using System.Composition;
using Broker.Client.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Client.CodeFixes;

/// <summary>Offers a fix where the code shows when a record is finished, and only if the result compiles.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
public sealed class RecordLossFixes : CodeFixProvider
{
    /// <summary>The fixes of each rule, the best first. One that does not apply returns null.</summary>
    private static readonly Dictionary<string, Func<IInvocationOperation, Fix?>[]> Fixes = new()
    {
        [Rules.BufferingOperator.Id] = [BatchFix.ChunkEachBatch, CommitFix.AfterOperator],
        [Rules.DeferredRecord.Id] = [AwaitFix.Await, CommitFix.InChannelReader, CommitFix.AfterClear],
        [Rules.UnawaitedSend.Id] = [AwaitFix.Await],
        [Rules.UnflushedPost.Id] = [FlushFix.AfterLoop, FlushFix.SendInstead],
    };

    public override ImmutableArray<string> FixableDiagnosticIds { get; } = Fixes.Keys.ToImmutableArray();

    public override FixAllProvider GetFixAllProvider() => WellKnownFixAllProviders.BatchFixer;

    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        CancellationToken token = context.CancellationToken;
        SemanticModel? model = await context.Document.GetSemanticModelAsync(token).ConfigureAwait(false);
        if (model?.SyntaxTree.GetRoot(token).FindNode(context.Span, getInnermostNodeForTie: true)
                .FirstAncestorOrSelf<InvocationExpressionSyntax>() is not { } node
            || model.GetOperation(node, token) is not IInvocationOperation call)
        {
            return;
        }

        foreach (Diagnostic diagnostic in context.Diagnostics)
        {
            foreach (Fix fix in Fixes[diagnostic.Id].Select(create => create(call)).OfType<Fix>())
            {
                Document result = context.Document.WithText(fix.ApplyTo(model.SyntaxTree.GetText(token)));
                if (Errors((await result.GetSemanticModelAsync(token).ConfigureAwait(false))!) > Errors(model))
                    continue;
                context.RegisterCodeFix(
                    CodeAction.Create(fix.Title, _ => Task.FromResult(result), diagnostic.Id), diagnostic);
                break;
            }
        }

        int Errors(SemanticModel file) =>
            file.GetDiagnostics(null, token).Count(each => each.DefaultSeverity == DiagnosticSeverity.Error);
    }
}
