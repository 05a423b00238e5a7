namespace Broker.Server.Queues.Selectors;

/// <summary>The operators of selectors, in three-valued logic: null is unknown.</summary>
internal static class Operators
{
    private static readonly object True = true;
    private static readonly object False = false;

    public static object Of(bool value) => value ? True : False;

    public static object? Not(object? value) => value is bool flag ? Of(!flag) : null;

    /// <param name="decisive">The operand that decides the result: true for OR, false for AND.</param>
    public static object? Junction(List<Expression> operands, object?[] values, bool decisive)
    {
        object? result = Of(!decisive);
        foreach (Expression operand in operands)
        {
            if (operand(values) is not bool value)
                result = null;
            else if (value == decisive)
                return Of(decisive);
        }

        return result;
    }

    /// <summary>Values of different types are neither equal nor unequal: every comparison is false.</summary>
    public static object? Compare(string symbol, object? left, object? right)
    {
        if (left is null || right is null)
            return null;
        if (left is HeaderText first)
            left = right is string or HeaderText ? first.Text : first.Parse();
        if (right is HeaderText second)
            right = left is string ? second.Text : second.Parse();
        if ((left, right) is (string, string) or (bool, bool))
            return Of(symbol is "=" or "<>" && left.Equals(right) == (symbol == "="));
        if (Number(left) is not { } x || Number(right) is not { } y)
            return False;
        if (double.IsNaN(x) || double.IsNaN(y))
            return Of(symbol == "<>");

        int order = (left, right) is (long a, long b) ? a.CompareTo(b) : x.CompareTo(y);
        return Of(symbol switch
        {
            "=" => order == 0,
            "<>" => order != 0,
            "<" => order < 0,
            "<=" => order <= 0,
            ">" => order > 0,
            _ => order >= 0,
        });
    }

    /// <summary>As in Java, except that an integer division by zero is unknown.</summary>
    public static object? Calculate(char symbol, object? left, object? right)
    {
        if ((left, right) is (long a, long b))
        {
            return symbol switch
            {
                '+' => a + b,
                '-' => a - b,
                '*' => a * b,
                _ => b == 0 ? null : b == -1 ? -a : a / b,
            };
        }

        (double? x, double? y) = (Number(left), Number(right));
        return symbol switch
        {
            '+' => x + y,
            '-' => x - y,
            '*' => x * y,
            _ => x / y,
        };
    }

    private static double? Number(object? value) => value is long whole ? whole : value as double?;
}
