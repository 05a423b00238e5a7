using Broker.Client.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;
using Microsoft.CodeAnalysis.Text;

namespace Broker.Client.CodeFixes;

/// <summary>Awaits a dropped task, and makes a function async if it only returns completed tasks.</summary>
internal static class AwaitFix
{
    public static Fix? Await(IInvocationOperation call)
    {
        IOperation task = TaskResults.Outermost(call);
        if (Deferrals.IsBuffer(call.TargetMethod) || !TaskResults.IsDropped(call) || task is IConditionalAccessOperation
            || task.Parent is IAwaitOperation || FunctionOf(task) is not { } function
            || HasStackOnlyLocals(function) || MakeAsync(function) is not { } changes)
        {
            return null;
        }

        SyntaxNode dropped = task.Parent switch
        {
            ISimpleAssignmentOperation discard => discard.Syntax,
            IVariableInitializerOperation unused => unused.Syntax.Parent!.Parent!,
            _ => task.Syntax,
        };
        if (dropped is VariableDeclarationSyntax { Variables.Count: > 1 })
            return null;
        bool isNested = task.Type is INamedTypeSymbol type && type.TypeArguments.Any(TaskResults.IsTask);
        TextSpan prefix = TextSpan.FromBounds(dropped.SpanStart, task.Syntax.SpanStart);
        if (Sends.IsSend(call) && Sends.MissingFlush(call) is not null && FlushFix.SendInstead(call) is { } send)
            changes.AddRange(send.Changes);
        return new("Await the call", [.. changes, new(prefix, isNested ? "await await " : "await ")]);
    }

    private static IOperation? FunctionOf(IOperation operation) =>
        operation.Ancestors().FirstOrDefault(OperationTree.IsFunction);

    // A span cannot live across an await, which the compiler reports only when it emits.
    private static bool HasStackOnlyLocals(IOperation function) => function.Descendants()
        .Any(each => each is ILocalReferenceOperation { Local: { IsRef: true } or { Type.IsRefLikeType: true } });

    private static List<TextChange>? MakeAsync(IOperation function)
    {
        ISymbol? symbol = (function as IAnonymousFunctionOperation)?.Symbol
            ?? function.SemanticModel!.GetDeclaredSymbol(function.Syntax);
        if (function.Syntax is CompilationUnitSyntax || symbol is IMethodSymbol { IsAsync: true })
            return [];
        if (symbol is not IMethodSymbol method || !method.ReturnType.IsTask())
            return null;

        SyntaxNode start = (function.Syntax as MethodDeclarationSyntax)?.ReturnType
            ?? (function.Syntax as LocalFunctionStatementSyntax)?.ReturnType ?? function.Syntax;
        List<TextChange> changes = [Fix.Insert(start.SpanStart, "async ")];
        foreach (IReturnOperation exit in function.Descendants().OfType<IReturnOperation>()
            .Where(each => FunctionOf(each) == function))
        {
            if (exit.ReturnedValue.Variable()?.Name != "CompletedTask")
                return null;
            bool isRedundant = exit.Parent!.Parent == function && exit.Syntax.ToFullString().Trim() == $"{exit.Syntax}";
            changes.Add(isRedundant ? new(exit.Syntax.FullSpan, "") : new(exit.Syntax.Span, "return;"));
        }

        return changes;
    }
}
