namespace Toystore.EndToEnd.Redis;

/// <summary>The base of generators of requests by chance, which are written as templates of words that a space separates.</summary>
/// <param name="random">The source of chance.</param>
/// <param name="tag">The beginning of every key: a hash tag to put all into one slot, or anything else to spread them.</param>
internal abstract class TemplateRequests(Random random, string tag)
{
    private static readonly string[] WrongWords = ["x", "1.5", "-1", "0", "(", "nan", "+1", "99999999999999999999"];

    protected Random Random => random;

    /// <summary>Returns the next request. In a template, <c>@</c> stands for the tag and <c>''</c> for an empty word.</summary>
    public string[] Next() =>
        [
            .. Template()
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(word => word == "''" ? "" : word.Replace("@", tag, StringComparison.Ordinal)),
        ];

    protected abstract string Template();

    protected string OneOf(params string[] choices) => choices[random.Next(choices.Length)];

    protected string Maybe(string words) => random.Next(3) == 0 ? words : "";

    /// <summary>Returns some words, or once in a while one that is likely to be wrong in their place.</summary>
    protected string Mostly(string words) => random.Next(25) == 0 ? OneOf(WrongWords) : words;

    protected string Number(int least, int most) => Mostly($"{random.Next(least, most + 1)}");

    protected string Several(int least, int most, Func<string> next) =>
        string.Join(' ', Enumerable.Range(0, random.Next(least, most + 1)).Select(_ => next()));

    /// <summary>Returns some of these options in any order, and now and then a word that is none.</summary>
    protected string Options(params string[] options)
    {
        string[] chosen = [.. options.Select(Maybe), random.Next(30) == 0 ? "bogus" : ""];
        random.Shuffle(chosen);
        return string.Join(' ', chosen);
    }
}
