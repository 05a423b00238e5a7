using System.Collections.Immutable;
using System.Composition;
using Broker.Client.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;
using Microsoft.CodeAnalysis.Text;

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

    // The stock batch fixer applies only the fixes that resemble the first one, and "dotnet format" leaves the rest.
    public override FixAllProvider GetFixAllProvider() => FixAllProvider.Create(FixAllAsync);

    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        foreach (Diagnostic diagnostic in context.Diagnostics)
        {
            if (await FindAsync(context.Document, diagnostic, context.CancellationToken) is not { } fix)
                continue;
            context.RegisterCodeFix(
                CodeAction.Create(fix.Title, token => ApplyAsync(context.Document, fix.Changes, token), diagnostic.Id),
                diagnostic);
        }
    }

    private static async Task<Document?> FixAllAsync(
        FixAllContext context, Document document, ImmutableArray<Diagnostic> diagnostics)
    {
        List<TextChange> changes = [];
        foreach (Diagnostic diagnostic in diagnostics.OrderBy(each => each.Location.SourceSpan))
        {
            // Two fixes may share a change, such as "async". One that conflicts is left for the next run.
            Fix? fix = await FindAsync(document, diagnostic, context.CancellationToken);
            TextChange[] added = [.. fix?.Changes.Except(changes) ?? []];
            if (!added.Any(change => changes.Any(earlier => earlier.Span.IntersectsWith(change.Span))))
                changes.AddRange(added);
        }

        return await ApplyAsync(document, changes, context.CancellationToken);
    }

    private static async Task<Fix?> FindAsync(Document document, Diagnostic diagnostic, CancellationToken token)
    {
        SemanticModel? model = await document.GetSemanticModelAsync(token);
        if (!Fixes.TryGetValue(diagnostic.Id, out var candidates)
            || model?.SyntaxTree.GetRoot(token).FindNode(diagnostic.Location.SourceSpan, getInnermostNodeForTie: true)
                .FirstAncestorOrSelf<InvocationExpressionSyntax>() is not { } node
            || model.GetOperation(node, token) is not IInvocationOperation call)
        {
            return null;
        }

        foreach (Fix fix in candidates.Select(create => create(call)).OfType<Fix>())
        {
            Document result = await ApplyAsync(document, fix.Changes, token);
            if (Errors((await result.GetSemanticModelAsync(token))!) <= Errors(model))
                return fix;
        }

        return null;

        int Errors(SemanticModel file) =>
            file.GetDiagnostics(null, token).Count(each => each.DefaultSeverity == DiagnosticSeverity.Error);
    }

    private static async Task<Document> ApplyAsync(
        Document document, IEnumerable<TextChange> changes, CancellationToken token) =>
        document.WithText((await document.GetTextAsync(token)).WithChanges(changes.OrderBy(change => change.Span)));
}
