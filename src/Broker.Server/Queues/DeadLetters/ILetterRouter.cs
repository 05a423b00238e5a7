using Broker.Model;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>Routes dead letters through their queue's dead-letter exchange, and writes them. Thread-safe.</summary>
internal interface ILetterRouter
{
    /// <summary>Leaves out the letters that have no content. The error concerns the whole batch.</summary>
    /// <param name="writtenOf">Returns the targets that have the letter at an offset already.</param>
    Task<(IReadOnlyList<RoutedLetter> Letters, string? Error)> RouteAsync(
        ExchangeLetters letters, Func<long, TopicId[]> writtenOf);

    /// <summary>Makes one attempt, which has a timeout. Returns each letter's refusal, or null.</summary>
    Task<LetterRefusal?[]> WriteAsync(TopicId target, IReadOnlyList<RoutedLetter> letters);

    /// <summary>Counts a letter that its last target has accepted.</summary>
    void CountWritten(RoutedLetter letter);
}

/// <summary>A letter with neither targets nor an error is finished.</summary>
/// <param name="Offset">In its queue.</param>
internal abstract record RoutedLetter(long Offset, string Key, int Bytes)
{
    /// <summary>Those that lack the letter.</summary>
    public abstract IEnumerable<TopicId> Targets { get; }

    /// <summary>Why it has no targets, and must wait.</summary>
    public string? Error { get; set; }

    /// <summary>It waits for a route although its queue's rules do not ask for that, as a retry does.</summary>
    public bool IsPurgeable { get; set; }
}

/// <param name="IsOfLetter">The target accepts other letters.</param>
internal sealed record LetterRefusal(string Message, bool IsOfLetter);
