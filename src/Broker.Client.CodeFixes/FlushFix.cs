using Broker.Client.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;
using Microsoft.CodeAnalysis.Text;

namespace Broker.Client.CodeFixes;

/// <summary>Waits for the acknowledgement of a posted record.</summary>
internal static class FlushFix
{
    /// <summary>One flush after a loop of posts keeps them in batches.</summary>
    public static Fix? AfterLoop(IInvocationOperation post)
    {
        IOperation? scope = ProcessingScope.Around(post)?.Body;
        IOperation? loop = post.Ancestors().TakeWhile(outer => outer != scope?.Parent && !outer.IsFunction())
            .FirstOrDefault(outer => outer is ILoopOperation);
        return loop is IForEachLoopOperation { IsAsynchronous: false } or IForLoopOperation { Condition: not null }
            && post.Instance.Variable() is not null
            && !loop.Calls().Any(Sends.IsCommit) && !loop.Descendants().OfType<IReturnOperation>().Any()
            ? new("Flush after the loop", Fix.After(loop.Syntax, $"await {post.Instance!.Syntax}.FlushAsync();"))
            : null;
    }

    public static Fix? SendInstead(IInvocationOperation post)
    {
        if (post.Syntax is not InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax method })
            return null;
        int end = (post.PassedTo() is { TargetMethod.Name: "AsTask" } asTask ? asTask : post).Syntax.Span.End;
        return new(
            "Use SendAsync",
            new TextChange(method.Name.Span, "SendAsync"),
            new TextChange(TextSpan.FromBounds(post.Syntax.Span.End, end), ""));
    }
}
