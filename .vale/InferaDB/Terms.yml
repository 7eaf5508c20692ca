# Words that readers had to read twice, and what to write instead. The patterns also match names in code.
extends: substitution
message: "Use '%s' instead of '%s'."
level: error
ignorecase: true
nonword: true
swap:
  '\b(?:row|rows) of (?:the )?state\b': state
  '\bgo(?:es|ing|ne)? on from\b': resume
  '\b(?:takes?|taken|taking|took|take) (?:it |them |one )?up\b(?! to)': adopt
  '\bcannot be had\b': is not supported
  '\bunless (?:it is |one is )?given\b': defaults to
  '\bbears?\b': has
  '\bwhat stands\b': what exists
  '\bstands? (?:already|behind|there)\b': exists
  '\baddress ranges?\b': CIDR block
  '\b(?:is|was) a mistake of\b': is a bug in
  '\bin vain\b': without effect
  '\b(?:somebody|nobody) else\b': someone else, no one else
  '\btold apart\b': distinguished
  '\bmade again\b': replaced
  '\barchitecture\s+documents?\b': the fact or the reason itself
