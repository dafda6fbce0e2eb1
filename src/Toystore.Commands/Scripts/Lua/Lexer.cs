using System.Collections.Frozen;
using System.Text;

namespace Toystore.Commands.Scripts.Lua;

/// <summary>The kinds of tokens of Lua 5.1, in the order of <see cref="Lexer.SpellingOf"/>.</summary>
internal enum Token
{
    And,
    Break,
    Do,
    Else,
    ElseIf,
    End,
    False,
    For,
    Function,
    If,
    In,
    Local,
    Nil,
    Not,
    Or,
    Repeat,
    Return,
    Then,
    True,
    Until,
    While,
    Plus,
    Minus,
    Times,
    Divide,
    Modulo,
    Power,
    Hash,
    Equal,
    NotEqual,
    LessOrEqual,
    GreaterOrEqual,
    Less,
    Greater,
    Assign,
    OpenParenthesis,
    CloseParenthesis,
    OpenBrace,
    CloseBrace,
    OpenBracket,
    CloseBracket,
    Semicolon,
    Colon,
    Comma,
    Dot,
    Concatenate,
    Ellipsis,
    Name,
    Number,
    String,
    EndOfSource,
    Unknown,
}

/// <summary>A reader of the tokens of a source (Lua 5.1 reference manual, §2.1).</summary>
/// <param name="source">The source, with a character for each byte.</param>
/// <param name="chunk">The name of the source, for errors.</param>
internal sealed class Lexer(string source, string chunk)
{
    private const int ShownMax = 80;

    private static readonly string[] Spellings = (
        "and break do else elseif end false for function if in local nil not or repeat return then true until while "
        + "+ - * / % ^ # == ~= <= >= < > = ( ) { } [ ] ; : , . .. ... <name> <number> <string> <eof>"
    ).Split(' ');

    private static readonly FrozenDictionary<string, Token>.AlternateLookup<ReadOnlySpan<char>> Fixed = Spellings[..(int)Token.Name]
        .Index()
        .ToFrozenDictionary(static each => each.Item, static each => (Token)each.Index, StringComparer.Ordinal)
        .GetAlternateLookup<ReadOnlySpan<char>>();

    private int _start;
    private int _at;

    /// <summary>The current token.</summary>
    public Token Token { get; private set; }

    /// <summary>The value of the current token, if that is a number or a string.</summary>
    public LuaValue Value { get; private set; }

    /// <summary>The current token as it is written.</summary>
    public string Text => source[_start.._at];

    /// <summary>The line on which the current token ends.</summary>
    public int Line { get; private set; } = 1;

    /// <summary>The line on which the token before the current one ends.</summary>
    public int LastLine { get; private set; } = 1;

    private int Current => _at < source.Length ? source[_at] : -1;

    /// <summary>Returns a token as errors name it.</summary>
    public static string SpellingOf(Token token) => Spellings[(int)token];

    /// <summary>Moves to the next token.</summary>
    /// <exception cref="LuaException">The token is malformed.</exception>
    public void Advance()
    {
        LastLine = Line;
        SkipSpace();
        _start = _at;
        Token = Current switch
        {
            -1 => Token.EndOfSource,
            '"' or '\'' => ReadQuoted(),
            '[' when LongLevel() is >= 0 and var level => StringOf(ReadLong(level, "string")),
            >= '0' and <= '9' => ReadNumber(),
            '.' when _at + 1 < source.Length && char.IsAsciiDigit(source[_at + 1]) => ReadNumber(),
            _ when IsInName(Current) => ReadName(),
            _ => ReadSymbol(),
        };
    }

    /// <summary>Returns the token after the current one, without moving.</summary>
    public Token Peek()
    {
        var ahead = (Lexer)MemberwiseClone();
        ahead.Advance();
        return ahead.Token;
    }

    /// <summary>Returns a syntax error at the current token.</summary>
    public LuaException Error(string message) => Error(message, Token == Token.EndOfSource ? "<eof>" : Text);

    private static bool IsInName(int next) => next == '_' || char.IsAsciiLetterOrDigit((char)next);

    private LuaException Error(string message, string near) =>
        new Site(chunk, Line).Error($"{message} near '{near[..Math.Min(near.Length, ShownMax)]}'");

    private void SkipSpace()
    {
        while (true)
        {
            if (Current is ' ' or '\t' or '\v' or '\f')
            {
                _at++;
            }
            else if (source.AsSpan(_at).StartsWith("--"))
            {
                _at += 2;
                if (Current == '[' && LongLevel() is >= 0 and var level)
                {
                    _ = ReadLong(level, "comment");
                }
                else
                {
                    _at = source.AsSpan(_at).IndexOfAny('\n', '\r') is >= 0 and var rest ? _at + rest : source.Length;
                }
            }
            else if (!SkipLineEnd())
            {
                return;
            }
        }
    }

    private bool SkipLineEnd()
    {
        if (Current is not ('\n' or '\r'))
        {
            return false;
        }

        var first = source[_at++];
        _at += Current is '\n' or '\r' && Current != first ? 1 : 0;
        Line++;
        return true;
    }

    private Token ReadName()
    {
        while (IsInName(Current))
        {
            _at++;
        }

        return Fixed.TryGetValue(source.AsSpan(_start.._at), out var keyword) ? keyword : Token.Name;
    }

    private Token ReadSymbol()
    {
        for (var length = Math.Min(3, source.Length - _at); length > 0; length--)
        {
            if (Fixed.TryGetValue(source.AsSpan(_at, length), out var symbol))
            {
                _at += length;
                return symbol;
            }
        }

        _at++;
        return Token.Unknown;
    }

    private Token ReadNumber()
    {
        while (Current is (>= '0' and <= '9') or '.')
        {
            _at++;
        }

        _at += source.AsSpan(_at) is ['e' or 'E', '+' or '-', ..] ? 2 : 0;
        _ = ReadName();
        Value = LuaNumbers.TryParse(Encoding.Latin1.GetBytes(Text), out var number) ? number : throw Error("malformed number", Text);
        return Token.Number;
    }

    private Token ReadQuoted()
    {
        var quote = source[_at++];
        var text = new StringBuilder();
        while (Current != quote)
        {
            text.Append(
                Current switch
                {
                    -1 or '\n' or '\r' => throw Error("unfinished string", Current == -1 ? "<eof>" : Text),
                    '\\' => ReadEscape(),
                    _ => source[_at++],
                }
            );
        }

        _at++;
        return StringOf(text);
    }

    private char ReadEscape()
    {
        var backslash = _at++;
        if (SkipLineEnd())
        {
            return '\n';
        }

        var code = 0;
        while (_at - backslash <= 3 && Current is >= '0' and <= '9')
        {
            code = (10 * code) + source[_at++] - '0';
        }

        if (_at - backslash > 1)
        {
            return code <= byte.MaxValue ? (char)code : throw Error("escape sequence too large", source[_start..backslash]);
        }

        var letter = Current == -1 ? throw Error("unfinished string", "<eof>") : source[_at++];
        return "abfnrtv".IndexOf(letter, StringComparison.Ordinal) is >= 0 and var known ? "\a\b\f\n\r\t\v"[known] : letter;
    }

    // Returns the number of equal signs between two opening brackets; -1 if no long bracket begins here.
    private int LongLevel() =>
        source.AsSpan(_at + 1).IndexOfAnyExcept('=') is >= 0 and var level && source[_at + 1 + level] == '[' ? level : -1;

    private StringBuilder ReadLong(int level, string kind)
    {
        var end = $"]{new string('=', level)}]";
        var text = new StringBuilder();
        _at += end.Length;
        _ = SkipLineEnd();
        while (!source.AsSpan(_at).StartsWith(end))
        {
            text.Append(
                Current == -1 ? throw Error($"unfinished long {kind}", "<eof>")
                : SkipLineEnd() ? '\n'
                : source[_at++]
            );
        }

        _at += end.Length;
        return text;
    }

    private Token StringOf(StringBuilder text)
    {
        Value = text.ToString();
        return Token.String;
    }
}
