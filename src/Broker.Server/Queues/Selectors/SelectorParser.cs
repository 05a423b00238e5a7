namespace Broker.Server.Queues.Selectors;

/// <summary>Compiles a selector by recursive descent. Only nesting recurses: chains of operators are loops.</summary>
internal sealed class SelectorParser(string text)
{
    public const int MaxLength = 4096;
    public const int MaxDepth = 32;
    public const int MaxPatterns = 32;

    private readonly SelectorLexer _lexer = new(text);
    private readonly Dictionary<string, int> _identifiers = [];
    private Token _token;
    private int _depth;
    private int _patterns;

    private enum Kind
    {
        /// <summary>An identifier, whose type depends on the message.</summary>
        Any,
        Boolean,
        Number,
        String,
    }

    public Selector Parse()
    {
        if (text.Length > MaxLength)
            throw SelectorLexer.Invalid($"a selector has at most {MaxLength} characters", MaxLength);
        Advance();
        Node whole = Or();
        Expression root = As(Kind.Boolean, whole);
        return _token.Kind == TokenKind.End
            ? new Selector(text, root, _identifiers) { CorrelationId = whole.CorrelationId }
            : throw Invalid($"unexpected '{_token.Text}'");
    }

    private static Node Constant(Kind kind, object? value) => new(kind, _ => value) { Text = value as string };

    // JMS clients show ids that are not strings with this prefix, so their header has another text.
    private static string? CorrelationIdOf(Node name, Node value) =>
        name is { Kind: Kind.Any, Text: "JMSCorrelationID" } && value is { Kind: Kind.String, Text: { } id }
        && !id.StartsWith("ID:AMQP_", StringComparison.Ordinal) ? id : null;

    private Node Or() => Junction("OR", And, decisive: true);

    private Node And() => Junction("AND", Not, decisive: false);

    private Node Junction(string keyword, Func<Node> operand, bool decisive)
    {
        Node first = operand();
        if (!Is(keyword))
            return first;

        List<Expression> operands = [As(Kind.Boolean, first)];
        string? id = first.CorrelationId;
        while (Take(keyword))
        {
            Node next = operand();
            operands.Add(As(Kind.Boolean, next));
            id = decisive ? null : id ?? next.CorrelationId;
        }

        return new(Kind.Boolean, values => Operators.Junction(operands, values, decisive)) { CorrelationId = id };
    }

    private Node Not()
    {
        if (!Take("NOT"))
            return Comparison();
        Expression operand = As(Kind.Boolean, Nested(Not));
        return new(Kind.Boolean, values => Operators.Not(operand(values)));
    }

    private Node Comparison()
    {
        Node left = Sum();
        if (_token is { Kind: TokenKind.Symbol, Text: "=" or "<>" or "<" or "<=" or ">" or ">=" })
        {
            string symbol = Advance().Text;
            Kind kind = symbol is "=" or "<>" ? Kind.Any : Kind.Number;
            (Expression first, Node right) = (As(kind, left), Sum());
            Expression second = As(kind, right);
            return new(Kind.Boolean, values => Operators.Compare(symbol, first(values), second(values)))
            {
                CorrelationId = symbol == "=" ? CorrelationIdOf(left, right) ?? CorrelationIdOf(right, left) : null,
            };
        }

        if (Take("IS"))
        {
            bool wantsNull = !Take("NOT");
            Expect("NULL");
            return new(Kind.Boolean, values => Operators.Of((left.Evaluate(values) is null) == wantsNull));
        }

        bool isNegated = Take("NOT");
        if (Take("BETWEEN"))
            return Between(As(Kind.Number, left), isNegated);
        if ((Take("IN") ? In() : Take("LIKE") ? Like() : null) is not { } test)
            return isNegated ? throw Invalid("expected BETWEEN, IN or LIKE") : left;

        Expression subject = As(Kind.String, left);
        return new(Kind.Boolean, values => subject(values) is not { } value
            ? null
            : Operators.Of(value is string found && test(found) != isNegated));
    }

    private Node Between(Expression subject, bool isNegated)
    {
        Expression low = As(Kind.Number, Sum());
        Expect("AND");
        Expression high = As(Kind.Number, Sum());
        return new(Kind.Boolean, values =>
        {
            object? value = subject(values);
            object? first = Operators.Compare(isNegated ? "<" : ">=", value, low(values));
            object? second = Operators.Compare(isNegated ? ">" : "<=", value, high(values));
            return Equals(first, isNegated) || Equals(second, !isNegated) ? first : second;
        });
    }

    private Func<string, bool> In()
    {
        HashSet<string> members = [];
        Expect("(");
        do
            members.Add(StringLiteral());
        while (Take(","));
        Expect(")");
        return members.Contains;
    }

    private Func<string, bool> Like()
    {
        int position = _token.Position;
        if (++_patterns > MaxPatterns)
            throw Invalid($"a selector has at most {MaxPatterns} LIKE patterns");
        string pattern = StringLiteral();
        string? escape = Take("ESCAPE") ? StringLiteral() : null;
        return escape is { Length: not 1 }
            ? throw Invalid("ESCAPE needs one character")
            : new LikePattern(pattern, escape?[0], position).Matches;
    }

    private Node Sum() => Chain("+", "-", Product);

    private Node Product() => Chain("*", "/", Unary);

    private Node Chain(string one, string other, Func<Node> operand)
    {
        Node first = operand();
        if (!Is(one) && !Is(other))
            return first;

        Expression start = As(Kind.Number, first);
        List<(char Symbol, Expression Operand)> steps = [];
        while (Is(one) || Is(other))
            steps.Add((Advance().Text[0], As(Kind.Number, operand())));
        return new(Kind.Number, values => steps.Aggregate(
            start(values), (left, step) => Operators.Calculate(step.Symbol, left, step.Operand(values))));
    }

    private Node Unary()
    {
        if (!Is("+") && !Is("-"))
            return Primary();

        char sign = Advance().Text[0];
        if (_token.Kind == TokenKind.Number)
            return Constant(Kind.Number, SelectorLexer.NumberOf(Advance(), sign == '-'));
        Expression operand = As(Kind.Number, Nested(Unary));
        return new(Kind.Number, values => Operators.Calculate(sign, 0L, operand(values)));
    }

    private Node Primary()
    {
        Token token = Advance();
        switch (token)
        {
            case { Kind: TokenKind.Number }:
                return Constant(Kind.Number, SelectorLexer.NumberOf(token, isNegative: false));
            case { Kind: TokenKind.String }:
                return Constant(Kind.String, token.Text);
            case { Kind: TokenKind.Identifier }:
                _identifiers.TryAdd(token.Text, _identifiers.Count);
                int at = _identifiers[token.Text];
                return new(Kind.Any, values => values[at]) { Text = token.Text };
            case { Text: "TRUE" or "FALSE" }:
                return Constant(Kind.Boolean, token.Text == "TRUE");
            case { Text: "NULL" }:
                return Constant(Kind.Any, null);
            case { Text: "(" }:
                Node inner = Nested(Or);
                Expect(")");
                return inner;
            default:
                throw SelectorLexer.Invalid("expected a value", token.Position);
        }
    }

    private Node Nested(Func<Node> parse)
    {
        if (++_depth > MaxDepth)
            throw Invalid($"a selector is nested at most {MaxDepth} levels deep");
        Node node = parse();
        _depth--;
        return node;
    }

    private Expression As(Kind kind, Node node) => kind == Kind.Any || node.Kind == kind ? node.Evaluate
        : node.Kind != Kind.Any ? throw Invalid($"expected a {kind.ToString().ToLowerInvariant()} before this")
        : values => node.Evaluate(values) switch
        {
            HeaderText header => kind == Kind.String ? header.Text : header.Parse(),
            var value => value,
        };

    private string StringLiteral() =>
        _token.Kind == TokenKind.String ? Advance().Text : throw Invalid("expected a string in single quotes");

    private bool Is(string symbol) => _token.Kind == TokenKind.Symbol && _token.Text == symbol;

    private bool Take(string symbol)
    {
        if (!Is(symbol))
            return false;
        Advance();
        return true;
    }

    private void Expect(string symbol)
    {
        if (!Take(symbol))
            throw Invalid($"expected {symbol}");
    }

    private Token Advance()
    {
        Token current = _token;
        _token = _lexer.Next();
        return current;
    }

    private FormatException Invalid(string problem) => SelectorLexer.Invalid(problem, _token.Position);

    private readonly record struct Node(Kind Kind, Expression Evaluate)
    {
        /// <summary>The name of an identifier, or the value of a string literal.</summary>
        public string? Text { get; init; }

        /// <summary>The node is true only for this correlation id.</summary>
        public string? CorrelationId { get; init; }
    }
}
