namespace Broker.Server.Budgets;

/// <summary>
/// Divides the reserve above a limit (docs/design/runtime.md). An owner may hold only a multiple of what is left of the
/// reserve, so the owner that has filled the budget stops at the limit, and each further one leaves some for the next.
/// </summary>
internal static class FairShare
{
    /// <summary>The owner of generated names without a constant prefix, such as UUIDs.</summary>
    public const string Unprefixed = "*";

    private const int MaxOwnerLength = 249;
    private const int MaxFixedWordLength = 3;
    private const int WeightBesideLargest = 16;

    /// <param name="held">The part of <paramref name="used"/> that belongs to the owner that grows.</param>
    /// <param name="isExisting">An existing entry may grow up to 125% of the limit, a new one up to 120%.</param>
    public static bool Allows(long limit, long used, long held, long growth, bool isExisting)
    {
        long excess = used + growth - limit;
        return excess <= 0
            || (held + growth) / (isExisting ? 8 : 5) <= (limit / (isExisting ? 4 : 5)) - excess;
    }

    /// <summary>
    /// What counts as held by an owner that belongs to a principal: everything of that principal. Applications may
    /// share a user, so if one other owner holds nearly all of that, the rest still get about 5% of the limit.
    /// </summary>
    /// <param name="total">What all of the principal's owners hold.</param>
    /// <param name="largestOther">What the largest of them holds, apart from the one that grows.</param>
    public static long HeldByPrincipal(long total, long largestOther, long growth) =>
        Math.Min(total, WeightBesideLargest * (total - largestOther + growth));

    /// <summary>
    /// The owner of a name that clients choose. Generated names have one owner: the text up to the first number or
    /// random word, so <c>job-17</c> and <c>job-3f9a-x</c> both belong to <c>job-*</c>.
    /// </summary>
    public static string OwnerOf(string name)
    {
        ReadOnlySpan<char> text = name.AsSpan(0, Math.Min(name.Length, MaxOwnerLength));
        for (int start = 0, end; start < text.Length; start = end + 1)
        {
            end = start;
            while (end < text.Length && char.IsLetterOrDigit(text[end]))
                end++;
            if (FixedLengthOf(text[start..end]) is { } length)
                return $"{text[..(start + length)]}*";
        }

        return text.Length == name.Length ? name : $"{text}*";
    }

    /// <summary>The length of a generated word's constant prefix; null if the word does not look generated.</summary>
    private static int? FixedLengthOf(ReadOnlySpan<char> word)
    {
        // Short words such as s3, v2 and k8s are names.
        int digit = word.IndexOfAnyInRange('0', '9');
        if (digit < 0 || (digit > 0 && word.Length <= MaxFixedWordLength))
            return null;

        bool isCounter = !word[digit..].ContainsAnyExceptInRange('0', '9');
        return isCounter && word[..digit].ContainsAnyExcept("abcdefABCDEF") ? digit : 0;
    }
}
